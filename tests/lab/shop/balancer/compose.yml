services:
  web:
    image: "shop:${TAG}"
    network_mode: host
    stop_signal: SIGKILL
    volumes: ["/etc/shop-faults:/faults"]
