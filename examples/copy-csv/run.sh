set -eu
rm -rf out
mqb copy orders.csv out/orders.jsonl
