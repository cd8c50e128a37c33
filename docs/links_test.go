package docs

import (
	"testing"

	"github.com/captf/captf-runner/internal/test/linktest"
	"github.com/captf/captf-runner/internal/test/tools"
)

func TestLinks(t *testing.T) { linktest.Check(t, tools.Root(t)) }
