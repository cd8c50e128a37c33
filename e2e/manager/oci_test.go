//go:build matrix

package manager

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

const (
	ociInstance = "oci_core_instance"
	ociBackend  = "oci_network_load_balancer_backend"
)

// ocid returns a new ID of the real length.
func ocid(kind string) string {
	return "ocid1." + kind + ".oc1.iad." + strings.ToLower(rand.Text() + rand.Text() + rand.Text())[:60]
}

// startOCI starts a cloud that launches as many instances as it is asked to, and lists the terminated ones too.
func startOCI(t *testing.T) *cloud {
	s := newStandIn(t)
	outputs := map[string]string{"compartment": ocid("compartment"), "zone": "Uocm:US-ASHBURN-AD-1", "subnet": ocid("subnet"), "image": ocid("image"), "balancer": ocid("networkloadbalancer")}
	s.serveOCICompute(outputs)
	s.serveOCIBalancer(outputs["balancer"])

	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	keyFile := filepath.Join(t.TempDir(), "key.pem")
	harness.Overwrite(t, keyFile, string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})))
	var hosts []string
	for _, client := range []string{"core.Compute", "core.VirtualNetwork", "core.Blockstorage", "work_requests.WorkRequest", "network_load_balancer.NetworkLoadBalancer"} {
		hosts = append(hosts, "oci_"+client+"Client="+s.url)
	}
	return s.cloud(tools.OCI(t), outputs, "CLIENT_HOST_OVERRIDES="+strings.Join(hosts, ";"),
		"OCI_TENANCY_OCID="+ocid("tenancy"), "OCI_USER_OCID="+ocid("user"), "OCI_FINGERPRINT=00:11:22", "OCI_PRIVATE_KEY_PATH="+keyFile)
}

func (s *standIn) serveOCICompute(cluster map[string]string) {
	const instances = "/20160918/instances"
	var terminated []fields
	shown := func(o fields) fields {
		if s.isBooting(o) {
			return o.with(fields{"lifecycleState": "PROVISIONING"})
		}
		return o.with(fields{"lifecycleState": "RUNNING"})
	}
	s.on("POST "+instances, launch, func(_ *http.Request, body fields) (int, any) {
		o := fields{"region": "iad", "timeCreated": time.Now().UTC().Format("2006-01-02T15:04:05.000Z"), "imageId": cluster["image"]}
		for _, name := range []string{"extendedMetadata", "securityAttributes", "systemTags"} {
			o[name] = fields{}
		}
		o["launchOptions"] = fields{"isPvEncryptionInTransitEnabled": body["isPvEncryptionInTransitEnabled"]}
		for _, name := range []string{"displayName", "compartmentId", "availabilityDomain", "shape", "freeformTags", "metadata", "sourceDetails"} {
			o[name] = body[name]
		}
		return http.StatusOK, shown(s.add(ociInstance, ocid("instance"), o))
	})
	s.on("GET "+instances, "", func(*http.Request, fields) (int, any) {
		all := append([]fields{}, terminated...)
		for _, o := range s.all(ociInstance) {
			all = append(all, shown(o))
		}
		return http.StatusOK, all
	})
	read := s.about(ociInstance, func(o, _ fields) (int, any) { return http.StatusOK, shown(o) })
	s.on(instances+"/{id}", "", func(r *http.Request, body fields) (int, any) {
		if i := slices.IndexFunc(terminated, func(o fields) bool { return o["id"] == r.PathValue("id") }); i >= 0 {
			return http.StatusOK, terminated[i]
		}
		return read(r, body)
	})
	s.on("POST "+instances+"/{id}", stop, read)
	s.on("DELETE "+instances+"/{id}", terminate, s.about(ociInstance, func(o, _ fields) (int, any) {
		terminated = append(terminated, o.with(fields{"lifecycleState": "TERMINATED"}))
		return http.StatusNoContent, nil
	}))
	s.always("GET /20160918/vnicAttachments", []fields{{"vnicId": "vnic", "lifecycleState": "ATTACHED"}})
	s.always("/20160918/vnics/vnic", fields{"id": "vnic", "isPrimary": true, "privateIp": "10.0.0.5", "subnetId": cluster["subnet"]})
	s.always("GET /20160918/bootVolumeAttachments", []fields{{"bootVolumeId": "disk"}})
	s.always("GET /20160918/bootVolumes/disk", fields{"id": "disk", "sizeInGBs": 50, "vpusPerGB": 10, "imageId": cluster["image"]})
}

func (s *standIn) serveOCIBalancer(id string) {
	backends := "/20200501/networkLoadBalancers/" + id + "/backendSets/kube-apiserver/backends"
	var changes []fields
	for _, action := range []string{"CREATED", "UPDATED", "DELETED"} {
		changes = append(changes, fields{"entityType": "networkloadbalancer", "actionType": action, "identifier": id})
	}
	s.always("GET /20200501/workRequests/done", fields{"id": "done", "status": "SUCCEEDED", "timeFinished": "2020-01-01T00:00:00.000Z", "resources": changes})
	s.on("POST "+backends, ociBackend, func(_ *http.Request, body fields) (int, any) {
		name := fmt.Sprint(body["targetId"], ".", body["port"])
		if s.made[ociBackend+" "+name] != nil {
			return http.StatusBadRequest, fields{"code": "InvalidParameter", "message": "The backend exists already."}
		}
		s.add(ociBackend, name, body.with(fields{"name": name, "weight": 1}))
		return http.StatusOK, nil
	})
	s.on("GET "+backends+"/{id}", "", s.about(ociBackend, func(o, _ fields) (int, any) { return http.StatusOK, o }))
	s.on("DELETE "+backends+"/{id}", "", s.about(ociBackend, deleted))
}
