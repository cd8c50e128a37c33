provider "google" {
  project                         = local.cluster.project
  region                          = local.cluster.region
  add_terraform_attribution_label = false
}

locals {
  labels  = { for k, v in var.captf_tags : replace(replace(k, ".", "-"), "/", "_") => lower(v) }
  account = "leader@${local.cluster.project}.iam.gserviceaccount.com"
}

resource "google_secret_manager_secret" "payload" {
  count     = 1
  project   = local.cluster.project
  secret_id = "${var.machine_name}-payload"
  labels    = local.labels
  replication {
    user_managed {
      replicas { location = local.cluster.region }
    }
  }
}

resource "google_secret_manager_secret_version" "payload" {
  count                 = 1
  secret                = google_secret_manager_secret.payload[0].id
  secret_data           = var.bootstrap_data
  is_secret_data_base64 = true
}

resource "google_secret_manager_secret_iam_member" "reader" {
  count     = 1
  project   = local.cluster.project
  secret_id = google_secret_manager_secret.payload[0].id
  role      = "roles/secretmanager.secretAccessor"
  member    = "serviceAccount:${local.account}"
}

resource "google_compute_instance" "node_instance" {
  count          = 1
  name           = var.machine_name
  project        = local.cluster.project
  zone           = local.cluster.zone
  machine_type   = "n2-standard-4"
  description    = "a node"
  labels         = local.labels
  tags           = ["nodes"]
  can_ip_forward = false
  metadata       = { enable-oslogin = "TRUE", user-data = base64encode("fetch ${google_secret_manager_secret_version.payload[0].name}") }
  boot_disk {
    kms_key_self_link = var.unset
    auto_delete       = true
    initialize_params {
      image  = "projects/${local.cluster.project}/global/images/node"
      size   = 50
      type   = "pd-balanced"
      labels = local.labels
    }
  }
  network_interface {
    subnetwork = "projects/${local.cluster.project}/regions/${local.cluster.region}/subnetworks/nodes"
    stack_type = "IPV4_ONLY"
  }
  service_account {
    email  = local.account
    scopes = ["cloud-platform"]
  }
  scheduling {
    provisioning_model          = "STANDARD"
    instance_termination_action = var.unset
    preemptible                 = false
    automatic_restart           = true
    on_host_maintenance         = "MIGRATE"
  }
  shielded_instance_config {
    enable_secure_boot          = true
    enable_vtpm                 = true
    enable_integrity_monitoring = true
  }
  lifecycle { ignore_changes = [boot_disk[0].initialize_params[0].image] }
  depends_on = [google_secret_manager_secret_iam_member.reader]
}

resource "google_compute_instance_group_membership" "api" {
  count          = 1
  project        = local.cluster.project
  zone           = local.cluster.zone
  instance_group = "api"
  instance       = google_compute_instance.node_instance[0].self_link
  lifecycle { replace_triggered_by = [google_compute_instance.node_instance[0].instance_id] }
}

output "provider_id" { value = try("gce://${local.cluster.project}/${local.cluster.zone}/${google_compute_instance.node_instance[0].name}", null) }
output "address" { value = try(google_compute_instance.node_instance[0].network_interface[0].network_ip, null) }
