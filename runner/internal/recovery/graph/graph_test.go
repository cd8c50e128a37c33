package graph

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestRead(t *testing.T) {
	g, err := Read(strings.NewReader(`digraph {
		"[root] module.m.vm.a (expand)" [label = "module.m.vm.a", shape = "box"]
		"[root] net.a (expand)" [label = "net.a", shape = "box"]
		"[root] terraform_data.host (expand)" [label = "terraform_data.host", shape = "box"]
		"[root] provider[\"a/b\"]" [label = "provider[\"a/b\"]", shape = "diamond"]
		"[root] module.m.vm.a (expand)" -> "[root] local.x (expand)"
		"[root] local.x (expand)" -> "[root] net.a (expand)"
		"[root] net.a (expand)" -> "[root] provider[\"a/b\"]"
		"[root] provider[\"a/b\"]" -> "[root] terraform_data.host (expand)"
}`))
	const vm = `module.m["k"].vm.a[0]`
	if all, own := g.Dependencies(vm), g.ProviderDependencies(vm); err != nil || !slices.Equal(all, []string{"net.a", "terraform_data.host"}) || !slices.Equal(own, all[1:]) {
		t.Errorf("dependencies %v, of the provider %v, %v", all, own, err)
	}
	if g.Lacks(vm) || !g.Lacks("vm.gone") || (Graph{}).Lacks(vm) || (Graph{}).Dependencies(vm) != nil {
		t.Error("only a graph that was read lacks a resource")
	}
}

func TestChainInAnyOrder(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		var lines, want []string
		for i := range 1 + random.IntN(8) {
			want = append(want, fmt.Sprint("t.r", i+1))
			lines = append(lines, fmt.Sprintf(`"[root] t.r%d (expand)" -> "[root] t.r%d (expand)"`, i, i+1), fmt.Sprintf(`"[root] t.r%d (expand)" [shape = "box"]`, i+1), `"[root] cut`)
		}
		random.Shuffle(len(lines), func(i, j int) { lines[i], lines[j] = lines[j], lines[i] })
		if g, _ := Read(strings.NewReader(strings.Join(lines, "\n"))); !slices.Equal(g.Dependencies("t.r0"), want) {
			t.Fatalf("%q: %v, want %v", lines, g.Dependencies("t.r0"), want)
		}
	}
}

func TestUnknownFormIsAnError(t *testing.T) {
	const known = `"[root] t.b (expand)" [shape = "box"]` + "\n" + `"[root] t.a (expand)" -> "[root] t.b (expand)"` + "\n"
	for _, text := range []string{
		"",
		`{"nodes": ["t.a"]}`,
		known + `"t.a" -> "t.c";`,
		`"[root] t.a (expand)" [shape=rect]` + "\n" + `"[root] provider[\"a/b\"] (close)" -> "[root] t.a (expand)"`,
	} {
		if g, err := Read(strings.NewReader(text)); err == nil || g.Dependencies("t.a") != nil || g.Lacks("t.a") {
			t.Errorf("%q gives %v, %v", text, g, err)
		}
	}
}
