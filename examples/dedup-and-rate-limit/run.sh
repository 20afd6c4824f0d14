set -eu
rm -rf out
# The second run reads everything again and delivers nothing.
mqb run --config mqb.yaml
mqb run --config mqb.yaml
