# A virtual machine that names the address of its second interface.
bind_addr = "0.0.0.0"

advertise {
  http = "10.77.0.11:4646"
  rpc  = "10.77.0.11:4647"
  serf = "10.77.0.11:4648"
}

server {
  enabled          = true
  bootstrap_expect = 1
}
