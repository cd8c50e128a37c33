package report

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/runner/result"
)

// unmasked lists the texts of a result that readers decide by or look up, so that masking must leave them alone.
const unmasked = `
	Op Image.Ref Runtime.Version Steps.Name Steps.Signal Commit RootDigest Ephemeral Providers Modules StateVersion
	Error.Kind Error.Reason Error.Step
	Plan.Hash Plan.P2 Plan.RestOf Plan.Review Plan.JSON Plan.Resources.Action Drift.Review Drift.Resources.Action
	Lock.ID Lock.Created Lock.ForceUnlock.ID Lock.ForceUnlock.Outcome
	State.Saved State.Lineage State.Where Unsaved.Resources.Action
	Journal Recovery.Resources.Fate Checkpoint Receipts Env.Dropped Document`

// dispensable lists the fields that the smallest form of a result may lack without misleading its reader.
const dispensable = `
	Image.Ref Image.ProvidersMirror Runtime.Command Runtime.Version Steps RootDigest Providers Modules StateVersion
	Error.Tail Error.Resources Error.Cause Changes
	Plan.P2 Plan.RestOf Plan.Review Plan.JSON Plan.Resources Drift.Review Drift.Resources
	FailedChecks Lock Obstacles Unsaved.Resources Recovery.Resources Checkpoint Receipts Env`

func TestEveryTextIsMaskedOrListed(t *testing.T) {
	r := newReport(result.Result{})
	fill(t, reflect.ValueOf(&r.doc).Elem(), hidden)
	got := fieldsWhere(reflect.ValueOf(r.cleaned()), "", func(v reflect.Value) bool {
		return v.Kind() == reflect.String && strings.Contains(v.String(), hidden)
	})
	if diff := diffFields(unmasked, got); diff != "" {
		t.Errorf("mask a new field in Report.cleaned, or list it in unmasked (-listed +not masked):\n%s", diff)
	}
}

func TestEveryFieldSurvivesShrinkingOrIsListed(t *testing.T) {
	var full result.Result
	fill(t, reflect.ValueOf(&full).Elem(), strings.Repeat("x", result.MaxSize))
	doc := result.Encode(&full)
	if len(doc) > result.MaxSize {
		t.Fatalf("the result has %d bytes: cut or drop a new field in runner/result/shrink.go", len(doc))
	}
	shrunk, err := result.Decode(doc)
	if err != nil {
		t.Fatal(err)
	}
	if diff := diffFields(dispensable, fieldsWhere(reflect.ValueOf(shrunk), "", isEmpty)); diff != "" {
		t.Errorf("keep a new field in minimal of runner/result/shrink.go, or list it in dispensable (-listed +lost):\n%s", diff)
	}
}

func TestCauseHasNoSecret(t *testing.T) {
	o := cause.Object{
		Kind: cause.Question, Address: `a.b["` + hidden + `"]`, Source: `a.c["` + hidden + `"]`,
		Candidates: []string{hidden, "plain"}, Release: cause.Release{Name: hidden, Namespace: hidden},
	}
	text := newReport(result.Result{}).encodeCause(cause.Stop{Objects: []cause.Object{o}})
	if strings.Contains(string(text), hidden) || !slices.Equal(cause.Decode(text).Objects[0].Candidates, []string{"plain"}) {
		t.Errorf("the cause is %s", text)
	}
}

func isEmpty(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Struct:
		return false // each of its fields is judged
	case reflect.Slice:
		return v.Len() == 0
	}
	return v.IsZero()
}

func diffFields(listed string, got []string) string {
	want := strings.Fields(listed)
	slices.Sort(want)
	slices.Sort(got)
	return cmp.Diff(want, got)
}

// fill gives v and everything in it a value. Each string becomes text, and each list has one element.
func fill(t *testing.T, v reflect.Value, text string) {
	switch v.Kind() {
	case reflect.String:
		v.SetString(text)
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Int, reflect.Int64:
		v.SetInt(1)
	case reflect.Uint8, reflect.Uint64:
		v.SetUint(1)
	case reflect.Map:
		v.Set(reflect.ValueOf(map[string]string{text: text}))
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(t, v.Elem(), text)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(t, v.Index(0), text)
	case reflect.Struct:
		for _, field := range v.Fields() {
			fill(t, field, text)
		}
	default:
		t.Fatalf("fill does not know the type %s", v.Type())
	}
}

// fieldsWhere returns the paths of the outermost values in v that match.
func fieldsWhere(v reflect.Value, path string, matches func(reflect.Value) bool) (paths []string) {
	if matches(v) {
		return []string{strings.TrimPrefix(path, ".")}
	}
	switch v.Kind() {
	case reflect.Pointer:
		return fieldsWhere(v.Elem(), path, matches)
	case reflect.Slice, reflect.Map:
		for _, element := range v.Seq2() {
			paths = append(paths, fieldsWhere(element, path, matches)...)
		}
	case reflect.Struct:
		for field, value := range v.Fields() {
			paths = append(paths, fieldsWhere(value, path+"."+field.Name, matches)...)
		}
	}
	return paths
}
