set -eu
rm -rf out
# The dropped message is also logged to stderr, with its random id.
mkdir out
tsx main.ts 2> out/log
grep -q "^mqb: error: .*dropped record 3 of readings.jsonl: .*broken sent no temperature$" out/log
