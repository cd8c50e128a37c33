package object

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// imported is the plan of an import. Its fields are JSON without the outer brackets.
type imported struct {
	kind                   string // aws_instance if it is empty
	before, after, unknown string
	replacing              string
	create, createUnknown  string // from the plan without the import
	uses                   string // the attribute that an output refers to, or "*" for the whole resource
	mentions               string // the attribute that the root's text names
	unproven, generates    bool
	dynamic, marks         []string
	sensitive              string // in the create
	installed              bool
}

func (i imported) mend(t *testing.T) Change {
	kind := cmp.Or(i.kind, "aws_instance")
	var configured map[string]json.RawMessage
	if err := json.Unmarshal([]byte("{"+cmp.Or(i.create, i.after)+"}"), &configured); err != nil {
		t.Fatal(err)
	}
	expressions, _ := json.Marshal(configured)
	uses := ""
	if i.uses != "" {
		uses = fmt.Sprintf(`{"resource": "%s.a", "attribute": [%s]}`, kind, strings.Replace(`"`+i.uses+`"`, `"*"`, "", 1))
	}
	read := func(change string) Change {
		return changesIn(t, fmt.Sprintf(`{"resource_changes": [{"address": "%[1]s.a", "type": %[1]q, "change": {%s}}], "relevant_attributes": [%s],
			"configuration": {"root_module": {"resources": [{"address": "%[1]s.a", "expressions": %[4]s}]}}}`, kind, change, uses, expressions))[kind+".a"]
	}
	actions := `"update"`
	if i.replacing != "" {
		actions = `"delete", "create"`
	}
	c := read(fmt.Sprintf(`"actions": [%s], "importing": {}, "before": {%s}, "after": {%s}, "after_unknown": {%s}, "replace_paths": [%s]`, actions, i.before, i.after, i.unknown, i.replacing))
	create := read(fmt.Sprintf(`"actions": ["create"], "after": {%s}, "after_unknown": {%s}, "after_sensitive": {%s}`,
		cmp.Or(i.create, i.after), i.createUnknown, i.sensitive))
	create.Marks = i.marks
	before := fmt.Sprint(c.Before)
	c.Mend(Origin{Create: create, Proven: !i.unproven, GeneratesSecrets: i.generates, Dynamic: i.dynamic,
		IsInstalled: i.installed, IsMentioned: func(name string) bool { return name == i.mentions }})
	if fmt.Sprint(c.Before) != before {
		t.Errorf("the object no longer shows what was read: %v", c.Before)
	}
	return c
}

// describe returns the values that the state gets, and what an apply would still do.
func describe(c Change) string {
	var parts []string
	for path, value := range c.Settings {
		parts = append(parts, path+"="+strings.Join(strings.Fields(string(value)), ""))
	}
	slices.Sort(parts)
	for what, paths := range map[string][]string{"replaces": c.Replacing, "stops": {c.StopsFor()}, "empties": c.Emptied()} {
		if text := strings.Join(paths, ","); text != "" {
			parts = append(parts, "~"+what+":"+text)
		}
	}
	if c.IsSpared() {
		parts = append(parts, "~spared")
	}
	slices.Sort(parts)
	return strings.Join(parts, " ")
}

func TestMend(t *testing.T) {
	const (
		read    = `"user_data": "boot"`
		encoded = `"user_data_base64": "Ym9vdA=="`
		other   = `"user_data_base64": "bmV3"`
		zipped  = `"user_data_base64": "H4sI"`
		moved   = `user_data=null user_data_base64="Ym9vdA=="`
		secret  = "kubernetes_secret_v1"
	)
	for name, tt := range map[string]struct {
		imported
		want string
	}{
		"encoded":                       {imported{before: read, after: encoded}, moved},
		"encoded and ignored":           {imported{before: read, create: encoded}, moved},
		"encoded, and forces":           {imported{before: read, after: encoded, replacing: `["user_data"], ["user_data_base64"]`}, moved + " ~spared"},
		"zipped":                        {imported{before: read, after: zipped}, `user_data=null user_data_base64="H4sI"`},
		"zipped, without proof":         {imported{before: read, after: zipped, unproven: true}, moved + " ~empties:user_data ~stops:user_data"},
		"ignored, without proof":        {imported{before: read, create: other, unproven: true}, moved},
		"only a hash is read":           {imported{before: `"user_data": "` + strings.Repeat("a", 40) + `"`, after: encoded}, moved},
		"other data":                    {imported{before: read, after: other, unproven: true}, moved + " ~empties:user_data ~stops:user_data"},
		"other data that force":         {imported{before: read, after: other, replacing: `["user_data"]`, unproven: true}, moved + " ~replaces:user_data"},
		"data that are made anew":       {imported{before: read, after: `"user_data_base64": null`, unknown: `"user_data_base64": true`}, moved + " ~empties:user_data ~stops:user_data"},
		"plain data that are made anew": {imported{before: read, after: `"user_data": null`, unknown: `"user_data": true`}, "~stops:user_data"},
		"the root sets the twin":        {imported{before: read, after: read, create: read + `, "user_data_base64": null`, createUnknown: `"user_data_base64": true`}, ""},
		"another size":                  {imported{before: `"instance_type": "a"`, after: `"instance_type": "b"`}, "~stops:instance_type"},
		"no machine":                    {imported{kind: "aws_db", before: `"instance_type": "a"`, after: `"instance_type": "b"`}, ""},

		"write-only":               {imported{kind: "aws_ssm_parameter", before: `"value": "v"`, after: `"value_wo_version": 1`}, "value=null"},
		"write-only in a cluster":  {imported{kind: secret, before: `"data": {"k": "v"}`, after: `"data_wo_revision": 3`}, "data=null data_wo_revision=3"},
		"binary and write-only":    {imported{kind: secret, before: `"data": {"k": "v"}`, after: `"binary_data_wo_revision": 3`}, "binary_data_wo_revision=3 data=null"},
		"plain beside write-only":  {imported{kind: secret, before: `"data": {"k": "v", "l": "w"}`, after: `"data": {"l": "w"}, "binary_data_wo_revision": 3`}, `binary_data_wo_revision=3 data={"l":"w"}`},
		"write-only without proof": {imported{kind: secret, before: `"data": {"k": "v"}`, after: `"data_wo_revision": 3`, unproven: true}, "data=null data_wo_revision=4"},
		"write-only and generated": {imported{kind: secret, before: `"data": {"k": "v"}`, after: `"data_wo_revision": 3`, generates: true}, "data=null data_wo_revision=4"},

		"tags of a disk":       {imported{before: `"disk": [{"size": 1, "tags": {"a": "b"}}]`, after: `"disk": [{"size": 1}], "volume_tags": {"a": "b"}`}, `disk.0.tags=null volume_tags={"a":"b"}`},
		"other tags of a disk": {imported{before: `"disk": [{"size": 1, "tags": {"a": "c"}}]`, after: `"disk": [{"size": 1}], "volume_tags": {"a": "b"}`}, "~empties:disk.0.tags"},
		"an equal number":      {imported{before: `"days": 7`, after: `"tries": 7`}, "~empties:days"},

		"ignored":                   {imported{create: `"password": "p", "labels": {"a": "b"}`}, `labels={"a":"b"} password="p"`},
		"ignored without proof":     {imported{create: `"password": "p"`, unproven: true}, ""},
		"ignored and unknown":       {imported{create: `"labels": {"a": "b"}`, createUnknown: `"labels": {"c": true}`}, ""},
		"ignored and nested":        {imported{create: `"boot": [{"key": "k"}]`}, `boot=[{"key":"k"}]`},
		"ignored and dynamic":       {imported{create: `"export": ["*"]`, dynamic: []string{"export"}}, ""},
		"unread and dynamic":        {imported{after: `"key": "k"`, replacing: `["key"]`, dynamic: []string{"key"}}, "~replaces:key"},
		"unread with its block":     {imported{before: `"disk": []`, after: `"disk": [{"id": "d"}]`, replacing: `["disk", 0, "id"]`}, `disk=[{"id":"d"}] ~spared`},
		"unread in a further block": {imported{before: `"disk": [{"id": "c"}]`, after: `"disk": [{"id": "c"}, {"id": "d"}]`, replacing: `["disk", 1, "id"]`}, "~replaces:disk.1.id"},
		"ignored and read":          {imported{before: `"labels": {"a": "c"}`, after: `"labels": {"a": "c"}`, create: `"labels": {"a": "b"}`}, ""},
		"unread, and is sent anew":  {imported{after: `"password": "p"`}, ""},

		"unread":                     {imported{before: `"net": [{"id": "n"}]`, after: `"key": "k", "net": [{"port": "p"}]`, replacing: `["key"], ["net", 0, "port"]`}, `key="k" net.0.port="p" ~spared`},
		"unread without proof":       {imported{after: `"key": "k"`, replacing: `["key"]`, unproven: true}, "~replaces:key"},
		"unread and unknown":         {imported{after: `"key": {"a": "b"}`, unknown: `"key": {"c": true}`, replacing: `["key"]`}, "~replaces:key"},
		"unread beside a difference": {imported{before: `"zone": "a"`, after: `"key": "k", "zone": "b"`, replacing: `["key"], ["zone"]`}, "~replaces:key,zone"},
		"unread and write-only":      {imported{after: `"key_wo_version": 1`, replacing: `["key_wo_version"]`}, "~replaces:key_wo_version"},
		"a used secret is empty": {
			imported{before: `"encrypted_password": ""`, after: `"pgp": "k"`, replacing: `["pgp"]`, createUnknown: `"encrypted_password": true`, uses: "*"}, "~replaces:pgp",
		},
		"an unused secret is empty": {imported{after: `"pgp": "k"`, replacing: `["pgp"]`, createUnknown: `"encrypted_password": true`}, `pgp="k" ~spared`},
		"a used value is unread":    {imported{after: `"pgp": "k"`, replacing: `["pgp"]`, createUnknown: `"url": true`, uses: "url", mentions: "url"}, "~replaces:pgp"},
		"an unnamed value is unread": {
			imported{after: `"pgp": "k"`, replacing: `["pgp"]`, createUnknown: `"url": true`, uses: "*"}, `pgp="k" ~spared`,
		},
		"a machine has no address": {
			imported{before: `"public_ip": ""`, after: `"pgp": "k"`, replacing: `["pgp"]`, createUnknown: `"public_ip": true`, uses: "public_ip", mentions: "public_ip"}, `pgp="k" ~spared`,
		},
	} {
		if got := describe(tt.mend(t)); got != tt.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, tt.want)
		}
	}
}
