package placement

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// fate is what a refresh finds of an object.
type fate int

const (
	there fate = iota
	missing
	namesake // an object with another UID
	skipped
)

// configMaps returns objects of one configuration of the kubernetes provider.
func configMaps(alias string, fates ...fate) []Object {
	return objects("kubernetes_config_map."+alias, `{"id": "shop/a", "metadata": [{"uid": "ours"}]}`, fates...)
}

func queues(fates ...fate) []Object {
	return objects("aws_sqs_queue.a", `{"arn": "arn:aws:sqs:us-east-1:111:a", "region": "us-east-1"}`, fates...)
}

func roles(fates ...fate) []Object {
	return objects("aws_iam_role.a", `{"arn": "arn:aws:iam::111:role/a", "policy": "arn:aws:sqs:us-east-1:111:a"}`, fates...)
}

func objects(resource, attributes string, fates ...fate) (all []Object) {
	for i, f := range fates {
		o := Object{Address: fmt.Sprintf("%s[%d]", resource, i), Configuration: resource, Stored: json.RawMessage(attributes), Skipped: f == skipped}
		if f != missing {
			o.Found = o.Stored
		}
		if f == namesake {
			o.Found = json.RawMessage(strings.ReplaceAll(attributes, "ours", "theirs"))
		}
		all = append(all, o)
	}
	return all
}

// dependingOn makes the first n objects depend on a resource.
func dependingOn(resource string, n int, all []Object) []Object {
	for i := range n {
		all[i].Dependencies = []string{resource}
	}
	return all
}

func servers(names ...string) Places { return Places{Server: names} }

func inAWS(account string, regions ...string) Places {
	return Places{Account: {account}, Region: regions}
}

func withOwnSTS(region string) Places { return Places{Account: {"111"}, ConfiguredRegion: {region}} }

func TestJudge(t *testing.T) {
	const apply, destroy = false, true
	a, b, home := servers("a"), servers("b"), inAWS("111", "us-east-1")
	allGone := []fate{missing, missing, missing}
	files := func(fates ...fate) []Object { return objects("probe_file.a", `{}`, fates...) }
	route := objects("azurerm_route.a", `{"id": "/subscriptions/AAA/resourceGroups/shop"}`, there)
	routes := objects("azurerm_route.a", `{}`, allGone...)
	logged, configured := Places{Subscription: {"aaa"}}, Places{ConfiguredSubscription: {"aaa"}}
	firewalls := func(fates ...fate) []Object {
		return objects("google_compute_firewall.a", `{"id": "projects/shop/global/firewalls/a"}`, fates...)
	}
	for name, row := range map[string]struct {
		facts Facts
		why   string // a part of the reason, or empty if the run goes on
		count int
	}{
		"another cluster":                 {Facts{a, b, configMaps("a", missing), apply}, "the kubernetes server is b, but was a", 1},
		"the same names there":            {Facts{a, b, configMaps("a", namesake, namesake), destroy}, "misses 2 of its 2 objects", 2},
		"a target there":                  {Facts{a, b, configMaps("a", namesake, skipped), destroy}, "misses 1 of its 2 objects", 1},
		"one of two aliases is wrong":     {Facts{servers("a", "c"), servers("b", "c"), slices.Concat(configMaps("a", missing), configMaps("c", there)), apply}, "is b, but was a", 1},
		"another account":                 {Facts{home, inAWS("222", "us-east-1"), queues(missing), apply}, "the aws account is 222, but was 111", 1},
		"another account, and all found":  {Facts{home, inAWS("222", "us-east-1"), roles(there), apply}, "the state has objects there", 1},
		"another region":                  {Facts{home, inAWS("111", "eu-west-1"), queues(there, there), apply}, "the aws region is eu-west-1, but was us-east-1", 2},
		"another subscription":            {Facts{Places{Subscription: {"aaa"}}, Places{Subscription: {"bbb"}}, route, apply}, "subscription is bbb, but was aaa", 1},
		"another configured subscription": {Facts{configured, Places{ConfiguredSubscription: {"bbb"}}, route, apply}, "subscription is bbb, but was aaa", 1},
		"another configured region":       {Facts{withOwnSTS("us-east-1"), withOwnSTS("eu-west-1"), queues(there), apply}, "region is eu-west-1, but was us-east-1", 1},
		"all lost, and only the region":   {Facts{Places{ConfiguredRegion: {"a"}}, Places{ConfiguredRegion: {"a"}}, queues(allGone...), destroy}, "nothing shows", 3},
		"all lost, and only the account":  {Facts{inAWS("111"), inAWS("111"), queues(allGone...), destroy}, "nothing shows", 3},
		"all lost, and another source":    {Facts{logged, configured, routes, destroy}, "nothing shows", 3},
		"all lost, and no place":          {Facts{nil, nil, files(allGone...), destroy}, "the provider probe misses 3 of its 3 objects", 3},
		"all lost, and no record":         {Facts{nil, a, configMaps("a", allGone...), destroy}, "nothing shows", 3},
		"all lost, and no log":            {Facts{a, nil, configMaps("a", allGone...), destroy}, "nothing shows", 3},
		"an alias got the other's login":  {Facts{servers("a", "b"), b, configMaps("a", allGone...), destroy}, "nothing shows", 3},
		"only some depend on the cluster": {Facts{a, b, dependingOn("aws_eks_cluster.a", 1, configMaps("a", missing, missing)), apply}, "is b", 2},
		"all depend on a database":        {Facts{a, b, dependingOn("aws_rds_cluster.a", 3, configMaps("a", allGone...)), destroy}, "is b", 3},
		"the cluster is only read":        {Facts{a, b, dependingOn("data.aws_eks_cluster.a", 1, configMaps("a", missing)), apply}, "is b", 1},
		"an account is in no machine":     {Facts{home, inAWS("222", "us-east-1"), dependingOn("google_compute_instance.a", 1, queues(missing)), apply}, "is 222", 1},

		"a new address":                      {Facts{a, b, configMaps("a", there, missing, namesake), destroy}, "", 0},
		"a cluster of the root":              {Facts{a, b, dependingOn("module.eks.aws_eks_cluster.a", 3, configMaps("a", allGone...)), destroy}, "", 0},
		"a database server of the root":      {Facts{nil, nil, dependingOn("aws_db_instance.a", 3, files(allGone...)), destroy}, "", 0},
		"a deleted namespace":                {Facts{a, a, configMaps("a", allGone...), destroy}, "", 0},
		"made again by hand":                 {Facts{a, a, configMaps("a", namesake, namesake, namesake), destroy}, "", 0},
		"a wiped account":                    {Facts{home, home, queues(allGone...), destroy}, "", 0},
		"a wiped account with its own STS":   {Facts{withOwnSTS("a"), withOwnSTS("a"), queues(allGone...), destroy}, "", 0},
		"a wiped subscription, on azurerm 5": {Facts{logged.ReplacedBy(configured), configured, routes, destroy}, "", 0},
		"two sources are not compared":       {Facts{logged, Places{ConfiguredSubscription: {"bbb"}}, route, apply}, "", 0},
		"a wiped project":                    {Facts{Places{Project: {"shop"}}, Places{Project: {"shop"}}, firewalls(allGone...), destroy}, "", 0},
		"a second region":                    {Facts{home, inAWS("111", "eu-west-1", "us-east-1"), queues(missing, there), apply}, "", 0},
		"a removed alias":                    {Facts{inAWS("111", "eu-west-1", "us-east-1"), home, queues(missing, there), apply}, "", 0},
		"only roles, in another region":      {Facts{home, inAWS("111", "eu-west-1"), roles(there), apply}, "", 0},
		"a target of another alias":          {Facts{home, inAWS("111", "eu-west-1"), queues(skipped), apply}, "", 0},
		"another provider has moved":         {Facts{a, b, queues(missing), apply}, "", 0},
		"an apply repairs a wiped stack":     {Facts{nil, nil, files(allGone...), apply}, "", 0},
		"two are too few":                    {Facts{nil, nil, files(missing, missing), destroy}, "", 0},
		"one is left":                        {Facts{nil, nil, files(missing, missing, missing, there), destroy}, "", 0},
		"the targets were deleted by hand":   {Facts{nil, nil, files(missing, missing, missing, skipped), destroy}, "", 0},
		"an empty state":                     {Facts{a, b, nil, destroy}, "", 0},
	} {
		wantSuspicion(t, name, Judge(row.facts), row.why, row.count)
	}
}

func wantSuspicion(t *testing.T, name string, got Suspicion, why string, count int) {
	t.Helper()
	if !strings.Contains(got.Why, why) || got.Count() != count {
		t.Errorf("%s: got %+v, want %q for %d objects", name, got, why, count)
	}
}

func TestJudgeApplied(t *testing.T) {
	const configMap, queue = "kubernetes_config_map.a", "aws_sqs_queue.a"
	a, b, home := servers("a"), servers("b"), inAWS("111", "us-east-1")
	for name, row := range map[string]struct {
		applied Applied
		why     string
		count   int
	}{
		"another cluster":          {Applied{a, b, map[string]bool{configMap: true}}, "is b, but was a", 1},
		"another region":           {Applied{home, inAWS("111", "eu-west-1"), map[string]bool{queue: false}}, "is eu-west-1", 1},
		"a new address":            {Applied{a, b, map[string]bool{configMap: false, queue: true}}, "", 0},
		"the root has replaced it": {Applied{a, servers("a", "b"), map[string]bool{configMap: true}}, "", 0},
		"an empty state":           {Applied{a, b, nil}, "", 0},
	} {
		wantSuspicion(t, name, JudgeApplied(row.applied), row.why, row.count)
	}
}

func TestJudgeCreates(t *testing.T) {
	a, b := servers("a"), servers("b")
	inA := Create{Address: "kubernetes_secret.a", Places: a}
	proven, hosted, inEither := inA, inA, inA
	proven.IsProven, hosted.Settings, inEither.Places = true, []string{"aws_eks_cluster.a"}, servers("a", "c")
	queue := Create{Address: "aws_sqs_queue.a", Places: inAWS("111", "us-east-1")}
	role := Create{Address: "aws_iam_role.a", Places: queue.Places, IsProven: true}
	for name, row := range map[string]struct {
		creates []Create
		seen    Places
		objects []Object
		why     string
		count   int
	}{
		"another cluster":               {[]Create{inA, inA}, b, nil, "is b, but was a in the interrupted run", 2},
		"the same names there":          {[]Create{inA}, b, configMaps("a", namesake), "is b", 1},
		"only one of two is proven":     {[]Create{inEither}, servers("b", "c"), configMaps("c", there), "is b", 1},
		"a role proves no region":       {[]Create{role, queue}, inAWS("111", "eu-west-1"), nil, "is eu-west-1", 1},
		"another configured region":     {[]Create{{Address: queue.Address, Places: withOwnSTS("a")}}, withOwnSTS("b"), nil, "is b, but was a", 1},
		"the same cluster":              {[]Create{inA}, a, nil, "", 0},
		"an older journal":              {[]Create{{Address: inA.Address}}, b, nil, "", 0},
		"an object has its UID":         {[]Create{inA}, b, configMaps("a", there), "", 0},
		"a receipt has the UID":         {[]Create{inA, proven}, b, nil, "", 0},
		"the root manages that cluster": {[]Create{hosted}, b, nil, "", 0},
	} {
		wantSuspicion(t, name, JudgeCreates(row.creates, row.seen, row.objects), row.why, row.count)
	}
}

func TestConfiguredRegionDoesNotShowTheAccountOfACreate(t *testing.T) {
	queue := Create{Address: "aws_sqs_queue.a", Places: withOwnSTS("a")}
	if !queue.IsUnseen(Places{ConfiguredRegion: {"a"}}) || queue.IsUnseen(withOwnSTS("a")) {
		t.Error("want that the place is unseen exactly until the log has named the account")
	}
}
