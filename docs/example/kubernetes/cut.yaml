# Cuts one link. cluster.yaml fills in the names of the pods.
apiVersion: chaos-mesh.org/v1alpha1
kind: NetworkChaos
metadata: { name: cut-FROM-TO }
spec:
  action: partition
  mode: all
  selector: { pods: { default: [TO] } }
  direction: from
  target: { mode: all, selector: { pods: { default: [FROM] } } }
