set -eu
rm -rf out
mkdir out
node create.mjs
mqb run --config mqb.yaml
mqb run --config export.yaml
# Dead letters contain the whole message, so they can be fixed and replayed. Extract only the reasons here.
sed -E 's/.*"mq_bridge.dlq.error":"([^"]*)".*/\1/' out/rejected.jsonl > out/reasons.txt
