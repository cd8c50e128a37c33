package provider

import "strings"

// transport reads what the logging transport of the plugin SDK writes, which any provider may use. It
// passes on each POST that was answered with 201 Created.
type transport struct {
	*sink
	created func(s *sink, call, uri, answer string)
	posts   waiting[string] // their URIs, by transaction
}

func newTransport(created func(s *sink, call, uri, answer string)) func(*sink) reader {
	return func(s *sink) reader { return &transport{s, created, waiting[string]{}} }
}

func (t *transport) read(message string) {
	if sent := fieldsOf(message, "Sending HTTP Request"); sent["tf_http_req_method"] == "POST" && sent["tf_http_trans_id"] != "" {
		t.posts.put(sent["tf_http_trans_id"], strings.Clone(sent["tf_http_req_uri"]))
	}
	answer := fieldsOf(message, "Received HTTP Response")
	call, status := answer["tf_http_trans_id"], answer["tf_http_res_status_code"]
	if uri, posted := t.posts.take(call); posted && status != "" {
		t.understood = true
		if status == "201" {
			t.created(t.sink, call, uri, answer["tf_http_res_body"])
		}
	}
}
