# One file for many hosts: addresses come from templates.
bind_addr = "{{ GetInterfaceIP \"eth0\" }}"

addresses {
  http = "0.0.0.0"
}

server {
  enabled          = true
  bootstrap_expect = 1
}
