package provider

import (
	"cmp"
	"encoding/base64"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// google describes the Google provider. A create leaves a receipt only if Google answers it with a long-running
// operation. If the response is the object itself, as for a bucket, it looks the same as the response to a read.
var google = Provider{
	name:            "google",
	newReader:       newGoogleReader,
	newStatusReader: newGoogleStatusReader,
	statuses:        googleStatuses,
	statusKeys:      googleStatusKeys,
	sure:            isGoogleType,
	keys:            []string{"self_link", "id"},
	likelyIDs:       []string{"self_link", "id"},
	importID:        googleImportID,
	tags:            "labels",
	hiddenSteps: map[string]hiddenStep{
		"google_compute_network":       {"deleted the default routes", func(a Attributes) bool { return a["delete_default_routes_on_create"] == "true" }},
		"google_container_cluster":     {"deleted the default node pool", func(a Attributes) bool { return a["remove_default_node_pool"] == "true" }},
		"google_sql_database_instance": {"deleted the user root", mayHaveRootUser},
	},
	neverReturned: map[string][]string{"google_project_service": {"deletion_policy", "disable_dependent_services", "disable_on_destroy"}},
}

const googleMachine, googleMembership = "google_compute_instance", "google_compute_instance_group_membership"

var googleIDs = map[string]template{
	googleMachine:    "projects/{project}/zones/{~zone}/instances/{name}",
	googleMembership: "{project}/{~zone}/{~instance_group}/{instance}",
	// No lookup can find a service: its data source succeeds even for one that is off.
	"google_project_service": "{project}/{service}",
}

func googleImportID(kind string, a, _ Attributes) string {
	// The ID of an IAM member begins with what the role is granted on. Its import ID has spaces in place of the slashes.
	if on, _, found := strings.Cut(a["id"], "/"+a["role"]+"/"); found && strings.HasSuffix(kind, "_iam_member") {
		return template(on+" {role} {member}[ {condition.0.title}]").fill(a, a)
	}
	return googleIDs[kind].fill(a, a)
}

// mayHaveRootUser reports whether a Cloud SQL instance may start with MySQL's user root, which its create deletes.
func mayHaveRootUser(planned Attributes) bool {
	engine, _, _ := strings.Cut(planned["database_version"], "_")
	isReplica := planned["master_instance_name"] != ""
	return engine != "POSTGRES" && engine != "SQLSERVER" && !isReplica
}

// googleServices has the services that have another name in resource types than in Google's API.
var googleServices = map[string]string{
	"file":      "filestore",
	"functions": "cloudfunctions2",
	"metastore": "dataproc_metastore",
	"run":       "cloud_run_v2",
	"sql":       "sql_database",
}

// isGoogleType reports whether ofReceipt, the type in a receipt, stands for the resource type kind. The type in a
// receipt is a service and a collection, such as redis/instances, or only the collection for Compute Engine.
func isGoogleType(kind, ofReceipt string) bool {
	service, collection, hasService := strings.Cut(ofReceipt, "/")
	if !hasService {
		return strings.HasPrefix(kind, "google_compute_") && inCollection(kind, ofReceipt)
	}
	return slices.Contains(plurals(kind), squashed("google"+cmp.Or(googleServices[service], service)+collection))
}

var (
	computeLink = lazyregexp.New(`/(projects/[^/]+/(?:global|regions/[^/]+|zones/[^/]+)/(\w+)/[^/]+)$`)
	projectLink = lazyregexp.New(`^(?:https://.*?/)?(projects/[^/]+)/([^/]+)(/[^/]+(?:/[^/]+/[^/]+)*)$`)
	pollURI     = lazyregexp.New(`/projects/([^/]+)/[^?]*operations/([^/?]+)`)
	createURI   = lazyregexp.New(`/(projects/[^?]+)\?(?:.*&)?(?:service|job)Id=([^&]+)`)
	metadataOf  = lazyregexp.New(`^type\.googleapis\.com/google\.cloud\.(\w+)\.`)
)

// resourceName returns the name that a link stands for, such as projects/P/locations/L/clusters/C, or "".
func resourceName(link string) string {
	m := projectLink().FindStringSubmatch(link)
	if m == nil {
		return ""
	}
	if m[2] == "zones" { // GKE's links have this older form
		m[2] = "locations"
	}
	return m[1] + "/" + m[2] + m[3]
}

// googleReader finds receipts in the Google provider's log: the responses that are operations which create an object.
type googleReader struct {
	*sink
	polls  waiting[googlePoll] // by the ID of the operation
	posted waiting[bool]       // the names of Cloud Run's objects that the provider has asked to create
}

// googlePoll has the project and the service from the URL with which the provider polls an operation. The operation
// itself may lack both.
type googlePoll struct{ project, service string }

func newGoogleReader(s *sink) reader {
	g := &googleReader{sink: s, polls: waiting[googlePoll]{}, posted: waiting[bool]{}}
	return &googleLog{sent: g.sent, answered: g.answered}
}

func (g *googleReader) sent(r googleRequest) {
	if m := pollURI().FindStringSubmatch(r.uri); m != nil {
		poll := googlePoll{project: strings.Clone(m[1])}
		if service, public := strings.CutSuffix(r.host, ".googleapis.com"); public {
			poll.service = strings.Clone(service)
		}
		g.polls.put(m[2], poll)
	}
	if m := createURI().FindStringSubmatch(r.uri); m != nil && r.method == "POST" {
		g.posted.put(m[1]+"/"+m[2], true)
	}
}

func (g *googleReader) answered(operation *element) {
	g.understood = true
	kind, identifiers := g.receiptOf(operation)
	call := kind + " " + cmp.Or(identifiers["self_link"], identifiers["id"])
	switch {
	case kind == "":
	case operation.has("error"):
		g.withdraw(call)
	default:
		g.accept(call, kind, identifiers)
	}
}

// receiptOf returns the type and the identifiers of the object that an operation creates. The type is "" if the
// response is not a create operation, or if its object cannot be identified with certainty.
func (g *googleReader) receiptOf(operation *element) (kind string, identifiers Attributes) {
	if operation.get("kind") == "compute#operation" {
		link := computeLink().FindStringSubmatch(operation.get("targetLink"))
		if link == nil || !strings.HasSuffix("."+operation.get("operationType"), ".insert") {
			return "", nil
		}
		return link[2], Attributes{"self_link": link[1], "name": path.Base(link[1])}
	}
	service, link := g.targetOf(operation)
	name := resourceName(link)
	if name == "" {
		return "", nil
	}
	poll := g.polls[path.Base(operation.get("name"))]
	if service == "common" { // several services share this type of metadata
		service = poll.service
	}
	steps := strings.Split(name, "/")
	if !isProjectName(steps[1]) { // an object that is imported by its project's number would be replaced
		steps[1] = poll.project
	}
	if service == "" || !isProjectName(steps[1]) {
		return "", nil
	}
	key := "id"
	if service == "sql" { // the ID of a Cloud SQL instance is only its name
		key = "self_link"
	}
	collection := len(steps) - 2
	kind = service + "/" + steps[collection]
	identifiers = Attributes{key: path.Join(steps...), "project": steps[1], "name": path.Base(name)}
	if kind == "container/nodePools" { // the pools of several clusters often have one name
		identifiers["cluster"] = path.Join(steps[:collection]...)
	}
	return kind, identifiers
}

func isProjectName(project string) bool { return strings.Trim(project, "0123456789") != "" }

// targetOf returns the service of an operation that creates, and the link or the name of its object.
func (g *googleReader) targetOf(operation *element) (service, link string) {
	if m := metadataOf().FindStringSubmatch(operation.get("metadata.@type")); m != nil {
		service = m[1]
	}
	action := operation.get("operationType")
	switch {
	case action == "CREATE" && operation.get("kind") == "sql#operation":
		return "sql", operation.get("targetLink")
	case action == "CREATE_CLUSTER", action == "CREATE_NODE_POOL":
		return "container", operation.get("targetLink")
	case operation.get("metadata.verb") == "create":
		return service, operation.get("metadata.target")
	case service == "run": // the metadata is the object, also for an update and a delete
		name := operation.get("metadata.name")
		isNew := operation.get("metadata.generation") == "1" && !operation.has("metadata.deleteTime")
		if isNew && g.posted[name] {
			return service, name
		}
	}
	return "", ""
}

// Shortened returns the arguments that an import reads in another form than the root module gives them, such as only
// the name at the end of a link. The provider would take that for a change, and replace the object.
func Shortened(kind string, imported, planned Attributes) []string {
	if kind == "google_container_node_pool" && strings.HasSuffix(planned["cluster"], "/clusters/"+imported["cluster"]) {
		return []string{"cluster"}
	}
	data := imported["secret_data"]
	var isGarbled bool // an import reads the data as text, and so loses the bytes of a gzip
	if planned["is_secret_data_base64"] == "true" {
		data = base64.StdEncoding.EncodeToString([]byte(data))
		decoded, _ := base64.StdEncoding.DecodeString(planned["secret_data"])
		isGarbled = !utf8.Valid(decoded)
	}
	isSameSecret := path.Base(planned["secret"]) == path.Base(imported["secret"]) // an import has the project's number
	if kind == SecretVersion && isSameSecret && data != "" && (isGarbled || data == planned["secret_data"]) {
		return []string{"secret", "secret_data", "is_secret_data_base64"}
	}
	return nil
}
