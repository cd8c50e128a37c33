package mototest

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"strconv"
	"strings"
)

// OtherAccount is the access key, and the ID, of a second account in the same cloud.
const OtherAccount = "222222222222"

// Call is a request of the provider.
type Call struct {
	Action            string // such as RunInstances, or the method and path if the service has no actions
	Region, AccessKey string
	Body              string
}

var reads = regexp.MustCompile(`^(Describe|Get|List|GET |HEAD )`)

// Reads reports whether the call changes nothing.
func (c Call) Reads() bool { return reads.MatchString(c.Action) }

// Fate says what the proxy does with a call. The zero value passes the call on to moto, and returns its answer.
type Fate struct {
	Throttled bool   // the call is refused with 503, so that the provider tries again
	Conflicts bool   // the cloud answers as Lambda does for a function that exists
	Lost      bool   // the call never reaches moto, and gets no answer
	Answer    string // if set, the body to answer with, for an action that moto lacks
	// Held, unless it is nil, delays the answer until the channel is closed. moto still carries the call out at once.
	Held <-chan struct{}
	// Edit, unless it is nil, changes the body of the answer.
	Edit func(answer string) string
}

// Intercept passes each call of the provider to the function decide, whose result says what the proxy does with that
// call. It returns a function that ends the interception.
func (c *Cloud) Intercept(decide func(Call) Fate) (release func()) {
	c.decide.Store(&decide)
	return func() { c.decide.Store(nil) }
}

// Hold gives the provider no answer to calls of an action, such as RunInstances. If the parameter arrives is true, moto
// still carries these calls out. Hold returns a function after which new calls are answered again. A call that is
// already held never gets an answer.
func (c *Cloud) Hold(action string, arrives bool) (release func()) {
	return c.Intercept(func(call Call) Fate {
		if call.Action != action {
			return Fate{}
		}
		return Fate{Lost: !arrives, Held: make(chan struct{})}
	})
}

// Held returns how many calls are waiting for their answer.
func (c *Cloud) Held() int { return int(c.held.Load()) }

var credential = regexp.MustCompile(`Credential=([^/]*)/\d*/([^/]*)/`)

func callOf(r *http.Request, body string) Call {
	form, _ := url.ParseQuery(body)
	target := r.Header.Get("X-Amz-Target")
	call := Call{Action: cmp.Or(target[strings.LastIndexByte(target, '.')+1:], form.Get("Action"), r.Method+" "+r.URL.Path), Body: body}
	if m := credential.FindStringSubmatch(r.Header.Get("Authorization")); m != nil {
		call.AccessKey, call.Region = m[1], m[2]
	}
	return call
}

func (c *Cloud) serve(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodConnect {
		w.WriteHeader(http.StatusForbidden)
		return
	}
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	call := callOf(r, string(body))
	var fate Fate
	if decide := c.decide.Load(); decide != nil {
		fate = (*decide)(call)
	}
	if fate.Throttled {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	if fate.Conflicts {
		w.Header().Set("X-Amzn-Errortype", "ResourceConflictException")
		w.WriteHeader(http.StatusConflict)
		_, _ = io.WriteString(w, `{"message": "Function already exist"}`)
		return
	}
	answer := httptest.NewRecorder()
	if answer.Body.WriteString(fate.Answer); !fate.Lost && fate.Answer == "" {
		c.forward(answer, r, call)
	}
	if fate.Lost || fate.Held != nil {
		c.held.Add(1)
		defer c.held.Add(-1)
		select {
		case <-r.Context().Done():
			return
		case <-fate.Held:
		}
	}
	relay(w, answer, call, fate.Edit)
}

func (c *Cloud) forward(w http.ResponseWriter, r *http.Request, call Call) {
	c.turn.Lock()
	defer c.turn.Unlock()
	if call.AccessKey == OtherAccount {
		r.Header.Set("X-Moto-Account-Id", OtherAccount)
	}
	moto, _ := url.Parse(c.direct)
	r.Header.Del("Accept-Encoding")
	httputil.NewSingleHostReverseProxy(moto).ServeHTTP(w, r.WithContext(context.WithoutCancel(r.Context())))
}

var queueURL = regexp.MustCompile(`("QueueUrl": ")http://[^/]*`)

// relay sends moto's answer to the provider, after correcting the parts that the provider cannot work with.
func relay(w http.ResponseWriter, answer *httptest.ResponseRecorder, call Call, edit func(string) string) {
	body := queueURL.ReplaceAllString(answer.Body.String(), "${1}https://sqs."+call.Region+".amazonaws.com")
	body = strings.ReplaceAll(body, "</natGatewayId>", "</natGatewayId><availabilityMode>zonal</availabilityMode>")
	// moto invents this SSH key, and every apply would replace the node group because of it.
	body = strings.ReplaceAll(body, `"remoteAccess": {"ec2SshKey": "eksKeypair"}`, `"remoteAccess": null`)
	if edit != nil {
		body = edit(body)
	}
	maps.Copy(w.Header(), answer.Header())
	if body != answer.Body.String() {
		w.Header().Set("Content-Length", strconv.Itoa(len(body)))
		w.Header().Del("X-Amz-Crc32")
	}
	if answer.Code == http.StatusInternalServerError { // moto lacks the feature, and the provider would retry for minutes
		answer.Code = http.StatusNotImplemented
	}
	w.WriteHeader(answer.Code)
	_, _ = io.WriteString(w, body) // the provider may have been killed
}
