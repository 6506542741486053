variable "greeting" {
  default = "hello"
}

job "web" {
  update {
    canary           = 1
    min_healthy_time = "10ms"
    health_check     = "task_states"
  }

  group "group" {
    shutdown_delay = "1ms"
    scaling {
      max = 3
    }
    service {
      name     = "web"
      provider = "nomad"
    }

    task "task" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "echo ${var.greeting}; exec sleep 300"]
      }
      resources {
        cpu    = 20
        memory = 32
      }
    }
  }
}
