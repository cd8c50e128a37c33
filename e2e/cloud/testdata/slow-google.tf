resource "google_sql_database_instance" "shop" {
  name             = "shop"
  region           = "europe-west1"
  database_version = "POSTGRES_16"
  root_password    = "hunter2hunter2-database"
  settings { tier = "db-f1-micro" }
}

resource "terraform_data" "address" { input = google_sql_database_instance.shop.ip_address[0].ip_address }

resource "google_redis_instance" "shop" {
  name           = "shop"
  region         = "europe-west1"
  memory_size_gb = 1
}

resource "terraform_data" "host" { input = google_redis_instance.shop.host }

resource "google_cloud_run_v2_service" "shop" {
  name     = "shop"
  location = "europe-west1"
  template {
    containers { image = "shop.test/shop" }
  }
}

resource "terraform_data" "uri" { input = google_cloud_run_v2_service.shop.uri }

resource "google_container_cluster" "shop" {
  name               = "shop"
  location           = "europe-west1-b"
  initial_node_count = 1
}

resource "terraform_data" "endpoint" { input = google_container_cluster.shop.endpoint }

resource "google_container_node_pool" "shop" {
  name     = "shop"
  location = "europe-west1-b"
  cluster  = "projects/shop/locations/europe-west1-b/clusters/old" # an import reads only its name
}
