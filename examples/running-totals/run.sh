set -eu
rm -rf out
# The second run continues from the stored totals.
DAY=monday mqb run --config mqb.yaml
DAY=tuesday mqb run --config mqb.yaml
