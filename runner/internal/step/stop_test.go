package step

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/runtime"
)

func TestWhichProvidersAStopKills(t *testing.T) {
	for name, tt := range map[string]struct{ changes, receipts, want string }{
		"open updates":                {"update:aws_vpc update:aws_eip update:azurerm_subnet", "", "aws azurerm"},
		"other providers":             {"update:google_sql_user update:postgresql_role update:awscc_thing", "", ""},
		"no open update":              {"updated:aws_vpc delete:aws_eip", "", ""},
		"a create without a receipt":  {"update:aws_vpc create:aws_eip update:azurerm_subnet", "aws_vpc", "azurerm"},
		"a create with a receipt":     {"update:aws_instance create:aws_instance", "aws_instance", "aws"},
		"a create that has ended":     {"update:aws_vpc created:aws_eip", "", "aws"},
		"another provider's create":   {"update:aws_vpc create:azurerm_subnet create:time_sleep", "", "aws"},
		"an earlier create's receipt": {"update:aws_vpc created:aws_eip create:aws_eip", "aws_eip", ""},
		"another type's receipt":      {"update:azurerm_subnet created:azurerm_mssql_server create:azurerm_mysql_server", "servers", ""},
		"an update's receipt":         {"update:aws_s3_object create:aws_s3_object", "aws_s3_object", ""},
	} {
		var changes []runtime.Started
		for change := range strings.FieldsSeq(tt.changes) {
			verb, kind, _ := strings.Cut(change, ":")
			action, ended := strings.CutSuffix(verb, "d")
			changes = append(changes, runtime.Started{Address: "module.m." + kind + ".a", Action: action, Ended: ended})
		}
		var receipts []journal.Receipt
		for kind := range strings.FieldsSeq(tt.receipts) {
			receipts = append(receipts, journal.Receipt{Provider: providerAt(changes[len(changes)-1].Address), Type: kind, Identifiers: map[string]string{"id": "1"}})
		}
		if got := strings.Join(providersToKill(changes, receipts), " "); got != tt.want {
			t.Errorf("%s: %q, want %q", name, got, tt.want)
		}
	}
}
