set -eu
rm -rf out
mkdir out
export MYSQL_URL="${MYSQL_URL:-mysql://root@127.0.0.1:3306/test}"
node shop.mjs create
mqb run --config mqb.yaml --drain
# The table changes while mqb is stopped; the second run resumes from the checkpoint.
node shop.mjs change
mqb run --config mqb.yaml --drain
node shop.mjs drop
