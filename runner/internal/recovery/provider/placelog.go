package provider

import (
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/placement"
)

// PlaceLog finds in the debug logs of a runtime's commands where its providers work. The zero value is ready for use.
type PlaceLog struct {
	mu    sync.Mutex
	log   *Log
	found placement.Places
	onNew func(kind, place string)

	configured placement.Configured
}

// ShowsPlace reports whether a [PlaceLog] can tell where a provider works, given its source address.
func ShowsPlace(source string) bool { return placement.IsKnown(ofPlugin(path.Base(source)).name) }

// Restart forgets what earlier commands have shown. From now on, onNew is called for each place when it is first found,
// unless it is nil. It must not block.
func (p *PlaceLog) Restart(onNew func(kind, place string)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.log, p.found, p.onNew = nil, nil, onNew
}

// Configure adds what the configuration says to what any log will show.
func (p *PlaceLog) Configure(c placement.Configured) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.configured = c
}

// Places returns what has been found so far, with the configured places.
func (p *PlaceLog) Places() placement.Places {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.found.ReplacedBy(p.configured.Places)
}

// Write takes the next piece of the log. None may be left out, or a place could seem to be gone.
func (p *PlaceLog) Write(piece []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.log == nil {
		p.log = &Log{readers: map[*Provider]reader{
			&aws: readerFunc(p.readAWS), &azurerm: readerFunc(p.readAzure), &google: readerFunc(p.readGoogle), &kubernetes: readerFunc(p.readKubernetes),
		}}
	}
	p.log.Take(piece)
	return len(piece), nil
}

type readerFunc func(message string)

func (f readerFunc) read(message string) { f(message) }

var callersAccount = lazyregexp.New(`(?s)<(?:GetCallerIdentity|GetUser)Result>.*?<Arn>arn:[\w-]+:(?:iam|sts)::(\d+):`)

// readAWS reads the answer to the question for its own identity, which each configuration of the provider asks first.
// With skip_credentials_validation, it asks IAM before STS.
func (p *PlaceLog) readAWS(message string) {
	if !strings.Contains(message, "tf_rpc=ConfigureProvider") {
		return
	}
	answer := fieldsOf(message, "HTTP Response Received")
	if m := callersAccount().FindStringSubmatch(answer["http.response.body"]); m != nil {
		p.add(placement.Account, m[1])
		p.add(placement.Region, answer["aws.region"])
	}
}

var resourceProviders = lazyregexp.New(`^GET /subscriptions/([\w-]+)/providers\?`)

// readAzure reads the request with which the provider starts before version 5. Later requests go to the subscription in
// an object's ID, whatever the login.
func (p *PlaceLog) readAzure(message string) {
	if m := resourceProviders().FindStringSubmatch(message); m != nil {
		p.add(placement.Subscription, strings.ToLower(m[1]))
	}
}

// projectRequest does not match the number of a project, which is a second name for it.
var projectRequest = lazyregexp.New(`^[A-Z]+ /\S*?\bprojects/([a-z][\w.:-]*)/(\S*) HTTP/[\d.]+$`)

// readGoogle reads the requests for objects, because the provider does not log the project of its configuration.
func (p *PlaceLog) readGoogle(message string) {
	if m := projectRequest().FindStringSubmatch(message); m != nil && !strings.HasPrefix(m[2], "global/images") { // an image is often a publisher's
		p.add(placement.Project, m[1])
	}
}

// apiPrefix matches what comes before the API's own paths. A proxy such as Rancher's has a prefix for each cluster.
var apiPrefix = lazyregexp.New(`^(.*?)/apis?(?:[/?]|$)`)

func (p *PlaceLog) readKubernetes(message string) {
	request := fieldsOf(message, "Sending HTTP Request")
	if m := apiPrefix().FindStringSubmatch(request["tf_http_req_uri"]); m != nil && request["Host"] != "" {
		p.add(placement.Server, strings.TrimSuffix(request["Host"], ":443")+m[1])
	}
}

func (p *PlaceLog) add(kind, place string) {
	at, isKnown := slices.BinarySearch(p.found[kind], place)
	if place == "" || isKnown || !p.configured.Trusts(kind, place) {
		return
	}
	p.found = p.found.ReplacedBy(placement.Places{kind: slices.Insert(slices.Clone(p.found[kind]), at, strings.Clone(place))})
	if p.onNew != nil {
		p.onNew(kind, place)
	}
}
