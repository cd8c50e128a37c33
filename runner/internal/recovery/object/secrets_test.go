package object

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func changesIn(t *testing.T, plan string) map[string]Change {
	t.Helper()
	changes, err := ReadChanges(strings.NewReader(plan), func(string) bool { return true })
	if err != nil {
		t.Fatal(err)
	}
	return changes
}

func TestSecretsAreLostOnlyIfAllAreEmpty(t *testing.T) {
	create := changesIn(t, `{
		"relevant_attributes": [{"resource": "vault_token.ci[0]", "attribute": ["client_token"]}, {"resource": "vault_token.other", "attribute": []}],
		"resource_changes": [{"address": "vault_token.ci[0]", "change": {"actions": ["create"],
			"after_unknown": {"id": true, "client_token": true, "wrapped_token": true, "given": true, "auth": true},
			"after_sensitive": {"client_token": true, "wrapped_token": true, "given": true, "optional": true, "auth": [{"key": true}]}}}],
		"configuration": {"root_module": {"resources": [{"address": "vault_token.ci", "expressions": {"given": {}}}]}}}`)["vault_token.ci[0]"]
	if lost := create.LostSecrets(Attributes{"id": "a", "given": "b"}); !slices.Equal(lost, []string{"client_token", "wrapped_token"}) {
		t.Errorf("lost: %v", lost)
	}
	if lost := create.LostSecrets(Attributes{"client_token": "a"}); lost != nil {
		t.Errorf("a healthy token has lost %v", lost)
	}
	if !create.Uses("client_token") || create.Uses("wrapped_token") {
		t.Errorf("used: %q", create.used)
	}
}

func TestStaleSecrets(t *testing.T) {
	const (
		result   = `{"references": ["random_password.p[0].result", "random_password.p[0]", "random_password.p"]}`
		computed = `{"references": ["random_password.p", "count.index"]}`
		kept     = `"actions": ["no-op"]`
	)
	for name, tt := range map[string]struct {
		holder, expressions, change string
		want                        string
	}{
		"ignored":       {"a.role", `"password": ` + result, kept, "password"},
		"computed key":  {"a.role[0]", `"password": ` + computed, kept, "password"},
		"in a block":    {"a.role", `"user": [{"password": ` + result + `}]`, `"actions": ["update"], "after": {"user": [{"name": "new"}]}`, "user.password"},
		"same version":  {"a.role", `"password_wo": ` + result, kept, "password_wo"},
		"new version":   {"a.role", `"password_wo": ` + result, `"actions": ["update"], "after": {"password_wo_version": 1}`, ""},
		"sent":          {"a.role", `"password": ` + result, `"actions": ["update"], "after_unknown": {"password": true}`, ""},
		"block is sent": {"a.role", `"user": [{"password": ` + result + `}]`, `"actions": ["update"], "after_unknown": {"user": true}`, ""},
		"another value": {"a.role", `"password": ` + result, `"actions": ["update"], "after": {"password": "given"}`, ""},
		"replaced":      {"a.role", `"password": ` + result, `"actions": ["delete", "create"]`, ""},
		"other key":     {"a.role[1]", `"password": ` + computed, kept, ""},
		"saved key":     {"a.role", `"password": ` + strings.ReplaceAll(result, "[0]", "[1]"), kept, ""},
		"its argument":  {"a.role", `"size": ` + strings.ReplaceAll(result, "result", "length"), kept, ""},
		"other module":  {"module.m.a.role", `"password": ` + result, kept, ""},
		"no secret":     {"a.role", `"name": {"references": ["random_id.n.hex", "random_id.n"]}`, kept, ""},
	} {
		t.Run(name, func(t *testing.T) {
			changes := changesIn(t, fmt.Sprintf(`{"resource_changes": [
				{"address": "random_password.p[0]", "change": {"actions": ["create"], "after_unknown": {"result": true}, "after_sensitive": {"result": true}}},
				{"address": "random_password.p[1]", "change": {"actions": ["no-op"], "after_sensitive": {"result": true}}},
				{"address": "random_id.n", "change": {"actions": ["create"], "after_unknown": {"hex": true}}},
				{"address": %q, "change": {%s}}],
				"configuration": {"root_module": {"resources": [%[3]s], "module_calls": {"m": {"module": {"resources": [%[3]s]}}}}}}`,
				tt.holder, tt.change, `{"address": "a.role", "expressions": {`+tt.expressions+`}}`))
			var want []StaleSecret
			if tt.want != "" {
				want = []StaleSecret{{Holder: tt.holder, Argument: tt.want, Source: "random_password.p[0]"}}
			}
			if got := StaleSecrets(changes, map[string]bool{tt.holder: true}); !slices.Equal(got, want) {
				t.Errorf("got %v, want %v", got, want)
			}
			if got := StaleSecrets(changes, nil); got != nil {
				t.Errorf("without an import: %v", got)
			}
		})
	}
}

func TestSecretThatComesThroughALocal(t *testing.T) {
	const fromLocal = `{"references": ["local.db"]}`
	for name, tt := range map[string]struct {
		expressions, change string
		isStale             bool
	}{
		"ignored":         {`"password": ` + fromLocal, `"actions": ["no-op"]`, true},
		"sent":            {`"password": ` + fromLocal, `"actions": ["update"], "after_unknown": {"password": true}`, false},
		"another part":    {`"user": ` + fromLocal, `"actions": ["no-op"]`, false},
		"sent in another": {`"password": ` + fromLocal + `, "key": ` + fromLocal, `"actions": ["update"], "after_unknown": {"key": true}`, false},
		"another local":   {`"password": {"references": ["local.other"]}`, `"actions": ["no-op"]`, false},
	} {
		changes := changesIn(t, fmt.Sprintf(`{"resource_changes": [
			{"address": "random_password.p", "change": {"actions": ["create"], "after_unknown": {"result": true}, "after_sensitive": {"result": true}}},
			{"address": "a.role", "change": {%s, "after_sensitive": {"password": true}}}],
			"configuration": {"root_module": {"resources": [{"address": "a.role", "expressions": {%s}}]}}}`, tt.change, tt.expressions))
		got := IndirectStaleSecrets(changes, map[string]bool{"a.role": true}, func(_, reference, _ string) bool { return reference == "local.db" })
		if (len(got) > 0) != tt.isStale {
			t.Errorf("%s: %v", name, got)
		}
	}
}
