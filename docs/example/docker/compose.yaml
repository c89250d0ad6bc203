# An etcd cluster with fixed addresses. Leave out `restart: always`, because containers must not restart by themselves.
x-etcd: &etcd
  image: quay.io/coreos/etcd:v3.5.21
  environment: &environment
    ETCD_INITIAL_CLUSTER: a=http://10.77.0.11:2380,b=http://10.77.0.12:2380,c=http://10.77.0.13:2380
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
services:
  a:
    <<: *etcd
    container_name: a
    networks: { cluster: { ipv4_address: 10.77.0.11 } }
    environment:
      <<: *environment
      ETCD_NAME: a
      ETCD_ADVERTISE_CLIENT_URLS: http://10.77.0.11:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://10.77.0.11:2380
  b:
    <<: *etcd
    container_name: b
    networks: { cluster: { ipv4_address: 10.77.0.12 } }
    environment:
      <<: *environment
      ETCD_NAME: b
      ETCD_ADVERTISE_CLIENT_URLS: http://10.77.0.12:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://10.77.0.12:2380
  c:
    <<: *etcd
    container_name: c
    networks: { cluster: { ipv4_address: 10.77.0.13 } }
    environment:
      <<: *environment
      ETCD_NAME: c
      ETCD_ADVERTISE_CLIENT_URLS: http://10.77.0.13:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://10.77.0.13:2380
networks:
  cluster: { ipam: { config: [{ subnet: 10.77.0.0/24 }] } }
