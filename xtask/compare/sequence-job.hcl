# The job of every sequence. `define` in sequence.sh fills in its name.

variable "type" { type = string }
variable "count" { type = number }
variable "features" { type = list(string) }

# A new revision replaces the allocations, and a new tag updates them in place.
variable "revision" { type = string }
variable "tag" { type = string }

# One of "command", "exit", "check" and "placement"; or "interim", for a version that is replaced before it is healthy.
variable "fault" { default = "none" }

locals {
  canary = contains(var.features, "auto-canary") || contains(var.features, "manual-canary")

  # Only a version that is bound to fail has short deadlines, so that a slow host changes no result.
  broken = !contains(["none", "interim"], var.fault)
}

job "JOB" {
  type = var.type

  dynamic "constraint" {
    for_each = var.type == "system" ? [] : [1]
    content {
      attribute = "${node.unique.name}"
      operator  = "!="
      value     = "c1"
    }
  }

  group "app" {
    count          = var.count
    shutdown_delay = contains(var.features, "shutdown-delay") ? "2s" : "0s"

    network {
      port "http" {}
    }

    ephemeral_disk {
      sticky  = contains(var.features, "sticky")
      migrate = contains(var.features, "migrate")
    }

    restart {
      attempts = 1
      interval = "1h"
      delay    = "1s"
      mode     = "fail"
    }

    dynamic "reschedule" {
      for_each = var.type == "system" ? [] : [1]
      content {
        attempts       = contains(var.features, "reschedule") ? 1 : 0
        unlimited      = false
        interval       = "1h"
        delay          = "5s"
        delay_function = "constant"
      }
    }

    dynamic "migrate" {
      for_each = var.type == "service" ? [1] : []
      content {
        min_healthy_time = "1s"
      }
    }

    dynamic "update" {
      for_each = var.type == "batch" ? [] : [1]
      content {
        max_parallel      = contains(var.features, "all-at-once") ? 0 : (contains(var.features, "parallel") ? 2 : 1)
        canary            = local.canary ? 1 : 0
        auto_promote      = contains(var.features, "auto-canary")
        auto_revert       = contains(var.features, "auto-revert")
        min_healthy_time  = var.fault == "interim" ? "1m" : (local.broken ? "5s" : "1s")
        healthy_deadline  = local.broken ? "6s" : "5m"
        progress_deadline = local.broken ? "15s" : "10m"
      }
    }

    service {
      name        = "JOB"
      provider    = "nomad"
      port        = "http"
      tags        = ["tag-${var.tag}"]
      canary_tags = ["canary-${var.tag}"]

      # The check is never edited, since that can crash the client of Nomad 1.11.3.
      dynamic "check" {
        for_each = contains(var.features, "check") ? [1] : []
        content {
          type     = "http"
          path     = "/steps"
          interval = "4s"
          timeout  = "30s"
        }
      }
    }

    task "main" {
      driver       = "raw_exec"
      kill_timeout = local.broken ? "10s" : "30s"
      leader       = contains(var.features, "leader")

      config {
        command = var.fault == "command" ? "/missing" : "/bin/sh"
        args    = ["/run/work/.harness/sequence-task.sh", "JOB", var.revision, var.fault, join(",", var.features)]
      }

      # Nomad would start another process for each task.
      logs {
        disabled = true
      }

      resources {
        cpu    = 1000
        memory = var.fault == "placement" ? 1000000 : 64
      }

      dynamic "service" {
        for_each = contains(var.features, "task-service") ? [1] : []
        content {
          name     = "JOB-task"
          provider = "nomad"
          port     = "http"
          tags     = ["tag-${var.tag}"]
        }
      }

      dynamic "template" {
        for_each = contains(var.features, "template") ? [1] : []
        content {
          data        = "{{ with nomadVar \"nomad/jobs/JOB\" }}{{ .value }}{{ end }}"
          destination = "local/config"
          splay       = "1ms"
          wait {
            min = "100ms"
            max = "1s"
          }
        }
      }
    }

    dynamic "task" {
      for_each = [for name in ["prestart", "sidecar", "poststart", "poststop"] : name if contains(var.features, name)]
      labels   = [task.value]
      content {
        driver = "raw_exec"

        lifecycle {
          hook    = task.value == "sidecar" ? "prestart" : task.value
          sidecar = task.value == "sidecar"
        }

        config {
          command = "/bin/sh"
          args    = ["/run/work/.harness/sequence-task.sh", "JOB", var.revision, var.fault, ""]
        }

        logs {
          disabled = true
        }

        resources {
          cpu    = 1000
          memory = 64
        }
      }
    }
  }
}
