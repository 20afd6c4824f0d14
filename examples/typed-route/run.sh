set -eu
rm -rf out .mqb # the output and the stored position of an earlier run
tsx --test price.test.ts
tsx main.ts --drain
mqb copy file:out/dead.jsonl out/invalid.jsonl --drain # the payloads of the dead letters
