package provider

import "strings"

// transport reads what the logging transport of the plugin SDK writes, which any provider may use. It
// passes on each POST that was answered with 201 Created.
type transport struct {
	*sink
	created func(s *sink, call, uri, answer string)
	posts   waiting[string] // the URIs of unanswered POST requests, by transaction ID
	long    longEntry
}

func newTransport(created func(s *sink, call, uri, answer string)) func(*sink) reader {
	return func(s *sink) reader { return &transport{sink: s, created: created, posts: waiting[string]{}} }
}

func (t *transport) read(message string) {
	long := t.long.join(message)
	titled := func(title string) map[string]string {
		if long[titleField] == title {
			return long
		}
		return fieldsOf(message, title)
	}
	sent := titled("Sending HTTP Request")
	if sent["tf_http_req_method"] == "POST" && sent["tf_http_trans_id"] != "" {
		t.posts.put(sent["tf_http_trans_id"], strings.Clone(sent["tf_http_req_uri"]))
	}
	answer := titled("Received HTTP Response")
	call, status := answer["tf_http_trans_id"], answer["tf_http_res_status_code"]
	if uri, posted := t.posts.take(call); posted && status != "" {
		t.understood = true
		if status == "201" {
			t.created(t.sink, call, uri, answer["tf_http_res_body"])
		}
	}
}
