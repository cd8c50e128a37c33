//go:build matrix

package manager

import (
	"fmt"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/test/tools"
)

const (
	googleSecret     = "google_secret_manager_secret"
	googleVersion    = "google_secret_manager_secret_version"
	googleReader     = "google_secret_manager_secret_iam_member"
	googleInstance   = "google_compute_instance"
	googleMembership = "google_compute_instance_group_membership"

	googleZone  = "projects/shop/zones/us-east1-b"
	googleLinks = "https://www.googleapis.com/compute/v1/"
)

// startGoogle starts a cloud that refuses a name which is in use, and a member which the group has.
func startGoogle(t *testing.T) *cloud {
	s := newStandIn(t)
	s.refusedHost = "openidconnect.googleapis.com:443" // the provider only wants to log its account
	s.always("GET /computeMetadata/v1/project/project-id", "shop")
	s.serveSecretManager()
	s.serveComputeEngine()
	outputs := map[string]string{"project": "shop", "region": "us-east1", "zone": "us-east1-b"}
	return s.cloud(tools.Clouds(t), outputs, "GOOGLE_OAUTH_ACCESS_TOKEN=made-up-token",
		"GCE_METADATA_HOST="+strings.TrimPrefix(s.url, "http://"),
		"GOOGLE_COMPUTE_CUSTOM_ENDPOINT="+s.url+"/compute/v1/", "GOOGLE_SECRET_MANAGER_CUSTOM_ENDPOINT="+s.url+"/secrets/v1/")
}

func googleRefusal(status int) (int, any) {
	return status, fields{"error": fields{"code": status, "message": "The resource already exists"}}
}

func (s *standIn) serveSecretManager() {
	const (
		id      = machineName + "-payload"
		name    = "projects/1234/secrets/" + id // answers have the project's number
		secrets = "/secrets/v1/projects/{project}/secrets"
		secret  = secrets + "/" + id
	)
	s.on("POST "+secrets, googleSecret, func(_ *http.Request, body fields) (int, any) {
		if len(s.all(googleSecret)) > 0 {
			return googleRefusal(http.StatusConflict)
		}
		return http.StatusOK, s.add(googleSecret, id, body.with(fields{"name": name, "createTime": time.Now().UTC()}))
	})
	s.on(secrets+"/{id}", "", s.about(googleSecret, asItIs))
	s.on("DELETE "+secrets+"/{id}", "", s.about(googleSecret, func(_, _ fields) (int, any) {
		s.remove(googleVersion, googleReader)
		return http.StatusOK, fields{}
	}))

	s.on("POST "+secret+":addVersion", googleVersion, func(_ *http.Request, body fields) (int, any) {
		number := fmt.Sprint(s.count(googleVersion))
		version := fields{"name": name + "/versions/" + number, "state": "ENABLED", "createTime": time.Now().UTC()}
		s.add(googleVersion, number, version.with(body))
		return http.StatusOK, version
	})
	s.on(secret+"/versions/{id}", "", func(r *http.Request, body fields) (int, any) {
		number, _, _ := strings.Cut(r.PathValue("id"), ":") // even a destroyed version stays as long as its secret
		r.SetPathValue("id", strings.Replace(number, "latest", fmt.Sprint(s.count(googleVersion)), 1))
		return s.about(googleVersion, asItIs)(r, body)
	})

	s.on("GET "+secret+":getIamPolicy", "", func(*http.Request, fields) (int, any) {
		return http.StatusOK, s.made[googleReader+" "+id].with(fields{"etag": "ACAB"})
	})
	s.on("POST "+secret+":setIamPolicy", googleReader, func(_ *http.Request, body fields) (int, any) {
		return http.StatusOK, s.add(googleReader, id, body.object("policy"))
	})
}

func (s *standIn) serveComputeEngine() {
	const zone, link = "/compute/v1/" + googleZone, googleLinks + googleZone + "/instances/" + machineName
	isBooting := func() bool { return s.isBooting(fields{"id": machineName}) }
	operation := func(kind string, isRunning bool) (int, any) {
		return http.StatusOK, fields{
			"kind": "compute#operation", "name": kind, "operationType": kind, "targetLink": link,
			"zone": googleLinks + googleZone, "status": map[bool]string{true: "RUNNING", false: "DONE"}[isRunning],
		}
	}
	s.on("GET "+zone+"/operations/{kind}", "", func(r *http.Request, _ fields) (int, any) {
		return operation(r.PathValue("kind"), r.PathValue("kind") == "insert" && isBooting())
	})
	s.always("GET "+zone, fields{"name": "us-east1-b"})
	s.always("GET /compute/v1/projects/shop/global/images/node", fields{"name": "node"})

	unlessRefused := func(fields) string { return map[bool]string{true: launch}[len(s.all(googleInstance)) == 0] }
	s.onEach("POST "+zone+"/instances", unlessRefused, func(_ *http.Request, body fields) (int, any) {
		if len(s.all(googleInstance)) > 0 {
			return googleRefusal(http.StatusConflict)
		}
		delete(body.object("scheduling"), "nodeAffinities") // the provider sends a null in it, and cannot read that
		maps.Copy(body.first("networkInterfaces"), fields{"name": "nic0", "networkIP": "10.0.0.5"})
		maps.Copy(body.first("disks"), fields{"source": googleLinks + googleZone + "/disks/" + machineName, "mode": "READ_WRITE"})
		s.add(googleInstance, machineName, body.with(fields{"selfLink": link, "zone": googleLinks + googleZone, "creationTimestamp": time.Now()}))
		return operation("insert", true)
	})
	s.on("GET "+zone+"/instances/{id}", "", s.about(googleInstance, func(o, _ fields) (int, any) {
		return http.StatusOK, o.with(fields{"id": "4711", "status": map[bool]string{true: "STAGING", false: "RUNNING"}[isBooting()]})
	}))
	s.on("GET "+zone+"/disks/{id}", "", s.about(googleInstance, func(o, _ fields) (int, any) {
		disk := o.first("disks").object("initializeParams")
		return http.StatusOK, disk.with(fields{"name": machineName, "sizeGb": disk["diskSizeGb"], "type": disk["diskType"]})
	}))
	s.on("POST "+zone+"/instances/{id}/stop", stop, func(*http.Request, fields) (int, any) { return operation("stop", false) })
	s.on("DELETE "+zone+"/instances/{id}", terminate, s.about(googleInstance, func(_, _ fields) (int, any) {
		s.remove(googleMembership)
		return operation("delete", false)
	}))

	const group = "POST " + zone + "/instanceGroups/api/"
	s.on(group+"addInstances", googleMembership, func(*http.Request, fields) (int, any) {
		if len(s.all(googleMembership)) > 0 {
			return googleRefusal(http.StatusBadRequest)
		}
		s.add(googleMembership, "api", fields{"instance": link})
		return operation("addInstances", true)
	})
	s.on(group+"listInstances", "", func(*http.Request, fields) (int, any) {
		return http.StatusOK, fields{"items": s.all(googleMembership)}
	})
	s.on(group+"removeInstances", "", func(*http.Request, fields) (int, any) {
		s.remove(googleMembership)
		return operation("removeInstances", false)
	})
}
