// Package lock tests waiting for a lock, releasing a stale one and fencing its holder.
package lock

import (
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
