package result

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// page returns the documentation, which is the contract with readers of the result.
func page(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("../../docs/reference/result.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestPageHasEveryField wants a row for each field that names everything in it, and a real example.
func TestPageHasEveryField(t *testing.T) {
	for field := range reflect.TypeFor[Result]().Fields() {
		_, rest, ok := strings.Cut(page(t), "\n| `"+nameOf(field)+"` |")
		row, _, _ := strings.Cut(rest, "\n")
		missing := slices.DeleteFunc(namesBelow(field.Type), func(name string) bool { return strings.Contains(row, "`"+name+"`") })
		if !ok || len(missing) > 0 {
			t.Errorf("docs/reference/result.md has no row for %s with %q", nameOf(field), missing)
		}
	}
	_, example, _ := strings.Cut(page(t), "```json\n")
	strict := json.NewDecoder(strings.NewReader(example))
	strict.DisallowUnknownFields()
	if err := strict.Decode(&Result{}); err != nil {
		t.Errorf("the example: %v", err)
	}
}

func nameOf(field reflect.StructField) string {
	name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
	return name
}

// namesBelow returns the fields of a struct, or of the elements of a list or a pointer, in order.
func namesBelow(t reflect.Type) (all []string) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return nil
	}
	for field := range t.Fields() {
		if name := nameOf(field); name != "-" {
			all = append(append(all, name), namesBelow(field.Type)...)
		}
	}
	return all
}

// TestPageHasEveryValue compares the kinds, the reasons and their exit codes with the documented
// tables. The page must also mention the other possible values.
func TestPageHasEveryValue(t *testing.T) {
	text, values := page(t), valuesOf(t)
	for kind, code := range rows(t, text, "error.kind") {
		if got := (&Result{Error: &Error{Kind: Kind(kind)}}).ExitCode(); code != got && kind != string(KindStep) {
			t.Errorf("kind %s has exit code %d, the page says %d", kind, got, code)
		}
		values["Kind"] = without(t, values["Kind"], kind)
	}
	for reason, code := range rows(t, text, "error.reason") {
		if got := (&Result{Error: &Error{Kind: KindStep, Reason: Reason(reason)}}).ExitCode(); code != got {
			t.Errorf("reason %s has exit code %d, the page says %d", reason, got, code)
		}
		values["Reason"] = without(t, values["Reason"], reason)
	}
	for _, of := range []string{"Outcome", "Saved"} {
		values[of] = slices.DeleteFunc(values[of], func(v string) bool { return strings.Contains(text, "`"+v+"`") })
	}
	for of, left := range values {
		if len(left) > 0 {
			t.Errorf("%s: the page lacks %q", of, left)
		}
	}
}

// without removes a value, which has to exist.
func without(t *testing.T, values []string, value string) []string {
	t.Helper()
	i := slices.Index(values, value)
	if i < 0 {
		t.Errorf("the page has %q, which is none of %q", value, values)
		return values
	}
	return slices.Delete(values, i, i+1)
}

// rows returns the values in the first column of a table, with the exit codes from the second.
func rows(t *testing.T, page, title string) map[string]int {
	t.Helper()
	_, table, ok := strings.Cut(page, "| `"+title+"` | exit code |")
	table, _, _ = strings.Cut(table, "\n\n")
	found := map[string]int{}
	for _, row := range strings.Split(table, "\n")[1:] {
		cells := strings.Split(row, "|")
		code, _ := strconv.Atoi(strings.TrimSpace(cells[2])) // the kind step has no number here: its reason decides
		for _, value := range quoted.FindAllStringSubmatch(cells[1], -1) {
			found[value[1]] = code
		}
	}
	if !ok || len(found) == 0 {
		t.Fatalf("the page has no table of %s", title)
	}
	return found
}

var quoted = regexp.MustCompile("`([^`]+)`")

// valuesOf returns the values of the string types from the source.
func valuesOf(t *testing.T) map[string][]string {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), "values.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	found := map[string][]string{}
	ast.Inspect(file, func(n ast.Node) bool {
		spec, ok := n.(*ast.ValueSpec)
		if !ok {
			return true
		}
		value, err := strconv.Unquote(spec.Values[0].(*ast.BasicLit).Value)
		if err != nil {
			t.Fatal(err)
		}
		of := fmt.Sprint(spec.Type)
		found[of] = append(found[of], value)
		return true
	})
	return found
}
