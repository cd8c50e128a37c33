//go:build matrix

package manager

import (
	"maps"
	"net/http"
	"slices"
	"testing"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/test/tools"
)

const (
	openstackServer = "openstack_compute_instance_v2"
	openstackPort   = "openstack_networking_port_v2"
	openstackMember = "openstack_lb_member_v2"
)

// startOpenStack starts a cloud that refuses a port which is in use, and a member which the pool has.
func startOpenStack(t *testing.T) *cloud {
	s := newStandIn(t)
	var catalog []fields
	for _, service := range []string{"compute", "network", "load-balancer", "image"} {
		catalog = append(catalog, fields{"type": service, "endpoints": []fields{{"interface": "public", "region": "one", "url": s.url + "/" + service + "/"}}})
	}
	s.on("POST /v3/auth/tokens", "", func(*http.Request, fields) (int, any) {
		return http.StatusCreated, fields{"token": fields{"expires_at": "2100-01-01T00:00:00.000000Z", "catalog": catalog}}
	})
	s.serveNeutron()
	s.serveOctavia()
	s.serveNova()
	outputs := map[string]string{"network": "net", "subnet": "subnet", "group": "nodes", "pool": "api", "image": "ubuntu", "server_group": tfstate.NewUUID()}
	return s.cloud(tools.OpenStack(t), outputs, "OS_AUTH_URL="+s.url+"/v3", "OS_REGION_NAME=one",
		"OS_USERNAME=nobody", "OS_PASSWORD=made-up-password", "OS_PROJECT_NAME=tenant", "OS_DOMAIN_NAME=default")
}

func (s *standIn) serveNeutron() {
	const ports = "/network/v2.0/ports"
	network := fields{"id": "net", "name": "nodes"}
	s.always("GET /network/v2.0/networks/net", fields{"network": network})
	s.always("GET /network/v2.0/networks", fields{"networks": []fields{network}})
	addresses := fields{"fixed_ips": []fields{{"subnet_id": "subnet", "ip_address": "10.0.0.5"}}}
	s.on("POST "+ports, openstackPort, func(_ *http.Request, body fields) (int, any) {
		port := body.object("port").with(addresses).with(fields{"status": "DOWN", "admin_state_up": true})
		return http.StatusCreated, fields{"port": s.add(openstackPort, tfstate.NewUUID(), port)}
	})
	s.on("GET "+ports, "", func(r *http.Request, _ fields) (int, any) {
		id := r.FormValue("id")
		return http.StatusOK, fields{"ports": append([]fields{}, slices.DeleteFunc(s.all(openstackPort), func(o fields) bool { return id != "" && o["id"] != id })...)}
	})
	s.on(ports+"/{id}", "", s.about(openstackPort, func(o, body fields) (int, any) {
		maps.Copy(o, body.object("port").with(addresses))
		return http.StatusOK, fields{"port": o}
	}))
	s.on("PUT "+ports+"/{id}/tags", "", s.about(openstackPort, func(o, body fields) (int, any) {
		maps.Copy(o, body)
		return http.StatusOK, body
	}))
	s.on("DELETE "+ports+"/{id}", "", s.about(openstackPort, deleted))
}

func (s *standIn) serveOctavia() {
	const pool = "/load-balancer/v2.0/lbaas/pools/api"
	active := fields{"provisioning_status": "ACTIVE"}
	s.always("GET "+pool, fields{"pool": active.with(fields{"id": "api", "loadbalancers": []fields{{"id": "lb"}}})})
	s.always("GET /load-balancer/v2.0/lbaas/loadbalancers/lb", fields{"loadbalancer": active.with(fields{"id": "lb"})})
	s.on("POST "+pool+"/members", openstackMember, func(_ *http.Request, body fields) (int, any) {
		if len(s.all(openstackMember)) > 0 { // Octavia says 409, which the provider repeats for ten minutes before it fails
			return http.StatusBadRequest, fields{"faultstring": "Duplicate member with address 10.0.0.5 and protocol_port 6443"}
		}
		return http.StatusCreated, fields{"member": s.add(openstackMember, tfstate.NewUUID(), body.object("member").with(active).with(fields{"weight": 1}))}
	})
	s.on("GET "+pool+"/members/{id}", "", s.about(openstackMember, func(o, _ fields) (int, any) { return http.StatusOK, fields{"member": o} }))
	s.on("DELETE "+pool+"/members/{id}", "", s.about(openstackMember, deleted))
}

func (s *standIn) serveNova() {
	flavor := fields{"id": "4", "name": "large"}
	s.always("GET /compute/flavors/detail", fields{"flavors": []fields{flavor}})
	s.always("GET /compute/flavors/4", fields{"flavor": flavor})
	s.always("GET /compute/images/ubuntu", fields{"image": fields{"id": "ubuntu", "name": "Ubuntu"}})
	s.on("POST /compute/servers", launch, func(_ *http.Request, body fields) (int, any) {
		if len(s.all(openstackServer)) > 0 {
			return http.StatusConflict, fields{"conflictingRequest": fields{"message": "Port is still in use."}}
		}
		asked := body.object("server")
		server := s.add(openstackServer, tfstate.NewUUID(), fields{
			"name": asked["name"], "metadata": asked["metadata"], "OS-EXT-AZ:availability_zone": asked["availability_zone"],
			"flavor": flavor, "image": fields{"id": asked["imageRef"]}, "security_groups": []fields{{"name": "nodes"}},
			"addresses": fields{"nodes": []fields{{"version": 4, "addr": "10.0.0.5", "OS-EXT-IPS:type": "fixed", "OS-EXT-IPS-MAC:mac_addr": "fa:16:3e:00:00:05"}}},
		})
		return http.StatusAccepted, fields{"server": fields{"id": server["id"]}}
	})
	s.on("GET /compute/servers/{id}", "", s.about(openstackServer, func(o, _ fields) (int, any) {
		if s.isBooting(o) {
			return http.StatusOK, fields{"server": o.with(fields{"status": "BUILD", "addresses": fields{}})}
		}
		return http.StatusOK, fields{"server": o.with(fields{"status": "ACTIVE"})}
	}))
	s.on("GET /compute/servers/{$}", "", s.about(openstackServer, nil)) // the provider asks that after a 404
	s.on("/compute/servers/{id}/metadata", "", s.about(openstackServer, func(o, _ fields) (int, any) { return http.StatusOK, fields{"metadata": o["metadata"]} }))
	s.always("GET /compute/servers/{id}/tags", fields{"tags": []string{}})
	s.on("POST /compute/servers/{id}/action", stop, func(*http.Request, fields) (int, any) { return http.StatusAccepted, nil })
	s.on("DELETE /compute/servers/{id}", terminate, s.about(openstackServer, deleted))
}
