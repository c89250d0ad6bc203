# Kills the container `etcd`. cluster.yaml fills in the name of the pod.
apiVersion: chaos-mesh.org/v1alpha1
kind: PodChaos
metadata: { name: kill-POD }
spec:
  action: container-kill
  mode: all
  containerNames: [etcd]
  selector: { pods: { default: [POD] } }
