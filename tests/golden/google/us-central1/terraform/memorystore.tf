# Memorystore for Redis. It fails over between zones, and copies nothing to other regions.
# hagen rendered this file. To change a value, change the blueprint or add a file named *_override.tf.

resource "google_redis_instance" "bus" {
  project                 = "agent-network-prod"
  name                    = "agent-network-bus"
  region                  = "us-central1"
  tier                    = "STANDARD_HA"
  memory_size_gb          = 1
  redis_version           = "REDIS_7_2"
  authorized_network      = "projects/agent-network-prod/global/networks/relay"
  auth_enabled            = true
  transit_encryption_mode = "SERVER_AUTHENTICATION"
  deletion_protection     = true
  redis_configs = {
    maxmemory-policy = "noeviction"
  }
}

resource "google_secret_manager_secret" "bus_password" {
  project   = "agent-network-prod"
  secret_id = "agent-network-bus-us-central1-password"

  replication {
    user_managed {
      replicas {
        location = "us-central1"
      }
    }
  }
}

resource "google_secret_manager_secret_version" "bus_password" {
  project     = "agent-network-prod"
  secret      = google_secret_manager_secret.bus_password.id
  secret_data = google_redis_instance.bus.auth_string

  # A previous revision that you roll back to still names its version.
  deletion_policy = "ABANDON"
}
