# Distributed training with one GPU for each worker. The workers start together or not at all.

variable "workers" {
  type    = number
  default = 2
}

variable "script" {
  type    = string
  default = "train.py"
}

job "training" {
  type = "batch"

  group "worker" {
    count = var.workers

    gang {}

    # With a limit, the job can use GPUs that are being held for a larger one (backfill).
    max_run_duration = "12h"

    # A worker cannot rejoin alone, so a failure restarts the whole gang.
    restart {
      attempts = 0
    }
    reschedule {
      attempts = 3
      interval = "24h"
      delay    = "30s"
    }

    network {
      port "rendezvous" {}
    }

    task "train" {
      # Uses the host's Python and CUDA, without isolation.
      driver       = "raw_exec"
      kill_timeout = "30s" # time to write a checkpoint

      config {
        command = "python3"
        args    = ["-u", "local/train.py"]
      }

      # The variables that PyTorch's init_process_group reads. Each worker sees only its own GPU.
      env {
        MASTER_ADDR = "${NOMAD_GANG_LEADER_IP}"
        MASTER_PORT = "${NOMAD_GANG_LEADER_PORT_rendezvous}"
        WORLD_SIZE  = "${NOMAD_GANG_SIZE}"
        RANK        = "${NOMAD_GANG_RANK}"
        LOCAL_RANK  = "0"
      }

      # Other delimiters leave the braces of Python alone.
      template {
        destination     = "local/train.py"
        data            = file(var.script)
        left_delimiter  = "<%"
        right_delimiter = "%>"
      }

      resources {
        cpu    = 200
        memory = 512

        device "nvidia/gpu" {
          constraint {
            attribute = "${device.attr.memory}"
            operator  = ">="
            value     = "8 GiB"
          }
        }
      }
    }
  }
}
