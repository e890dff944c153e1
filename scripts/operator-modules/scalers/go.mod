// scripts/operators downloads the CRDs of KEDA and Argo Rollouts from here, and compiles nothing.
module farshore/lab/scalers

go 1.26.0
