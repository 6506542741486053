# The API stays on loopback, agents meet on the private network.
bind_addr = "10.77.0.11"

addresses {
  http = "127.0.0.1"
}

advertise {
  http = "127.0.0.1"
}

server {
  enabled          = true
  bootstrap_expect = 1
}

autopilot {
  cleanup_dead_servers   = true
  last_contact_threshold = "200ms"
}
