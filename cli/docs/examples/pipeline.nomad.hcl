# Splits some input, processes the parts in parallel, and merges the results. A step runs only if the one before succeeded.

locals {
  parts = 3

  steps = {
    split = {
      after  = []
      count  = 1
      script = "rm -f part-* sum-*; seq 100 | split -d -a 1 -n r/${local.parts} - part-"
    }
    process = {
      after  = ["split"]
      count  = local.parts
      script = "awk '{ sum += $1 } END { print sum }' part-$NOMAD_ALLOC_INDEX > sum-$NOMAD_ALLOC_INDEX"
    }
    merge = {
      after  = ["process"]
      count  = 1
      script = "awk '{ sum += $1 } END { print \"total:\", sum }' sum-*"
    }
  }
}

job "pipeline" {
  type = "batch"

  dynamic "group" {
    for_each = local.steps
    labels   = [group.key]

    content {
      count = group.value.count

      dynamic "depends_on" {
        for_each = group.value.after
        content {
          group = depends_on.value
        }
      }

      # A host volume keeps all steps on its node. To use several nodes, take a CSI volume or an object store.
      volume "work" {
        type   = "host"
        source = "pipeline"
      }

      task "step" {
        driver = "exec"

        config {
          command  = "sh"
          args     = ["-ec", group.value.script]
          work_dir = "/work"
        }

        volume_mount {
          volume      = "work"
          destination = "/work"
        }

        resources {
          cpu    = 100
          memory = 64
        }
      }
    }
  }
}
