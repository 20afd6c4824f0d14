set -eu
rm -rf out .mqb
# The invalid message is saved as a dead letter, and logged to stderr.
mkdir out
tsx main.ts 2> out/log
grep -q "sent record 3 of readings.jsonl to the dead letters in .*broken sent no temperature" out/log
