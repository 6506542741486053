# Runs once for each dispatch: counts the payload's lines that match a pattern. Four run at a time, and the others wait.

job "search" {
  type = "batch"

  parameterized {
    payload        = "required"
    meta_required  = ["pattern"]
    max_concurrent = 4
  }

  group "search" {
    max_run_duration = "10m"

    # The caller gets a failure at once, and decides whether to retry.
    restart {
      attempts = 0
    }
    reschedule {
      attempts = 0
    }

    task "grep" {
      driver = "exec"

      dispatch_payload {
        file = "input.txt"
      }

      # The caller chooses the value, so pass it as an argument, never as part of a shell command.
      # Variables in it, such as ${NOMAD_DC}, are expanded; only the payload arrives unchanged.
      config {
        command = "grep"
        args    = ["-c", "-e", "${NOMAD_META_pattern}", "${NOMAD_TASK_DIR}/input.txt"]
      }

      resources {
        cpu    = 100
        memory = 64
      }
    }
  }
}
