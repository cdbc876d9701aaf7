# Cloud Scheduler exports each instance to one file. The bucket keeps the previous versions.
# hagen rendered this file. To change a value, change the blueprint or add a file named *_override.tf.

resource "google_service_account" "bus_export" {
  project      = "agent-network-prod"
  account_id   = "agent-network-bus-exp-7d77cb99"
  display_name = "agent-network-bus-export in us-central1"
}

resource "google_project_iam_custom_role" "bus_export" {
  project     = "agent-network-prod"
  role_id     = "agent_network_bus_export_us_central1_7d77cb99"
  title       = "agent-network-bus-export-us-central1"
  permissions = ["redis.instances.export"]
}

resource "google_project_iam_member" "bus_export" {
  project = "agent-network-prod"
  role    = google_project_iam_custom_role.bus_export.name
  member  = google_service_account.bus_export.member
}

resource "google_project_iam_custom_role" "bus_write" {
  project     = "agent-network-prod"
  role_id     = "agent_network_bus_write_us_central1_c76d8b9e"
  title       = "agent-network-bus-write-us-central1"
  permissions = ["storage.buckets.get", "storage.objects.create", "storage.objects.delete", "storage.objects.get"]
}

# The instance writes and reads the files under an identity of its own.
resource "google_project_iam_member" "bus_write" {
  project = "agent-network-prod"
  role    = google_project_iam_custom_role.bus_write.name
  member  = google_redis_instance.bus.persistence_iam_identity

  condition {
    title      = "agent-network-exports"
    expression = "resource.name == 'projects/_/buckets/agent-network-exports' || resource.name.startsWith('projects/_/buckets/agent-network-exports/objects/agent-network/memorystore/bus/')"
  }
}

resource "google_cloud_scheduler_job" "bus_export" {
  project   = "agent-network-prod"
  name      = "agent-network-bus-export"
  region    = "us-central1"
  schedule  = "0 * * * *"
  time_zone = "Etc/UTC"

  http_target {
    http_method = "POST"
    uri         = "https://redis.googleapis.com/v1/${google_redis_instance.bus.id}:export"
    headers = {
      Content-Type = "application/json"
    }
    body = base64encode(jsonencode({
      outputConfig = {
        gcsDestination = {
          uri = "gs://agent-network-exports/agent-network/memorystore/bus/us-central1.rdb"
        }
      }
    }))

    oauth_token {
      service_account_email = google_service_account.bus_export.email
    }
  }
}
