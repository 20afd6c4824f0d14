set -eu
rm -rf out
mkdir out
export POSTGRES_URL="${POSTGRES_URL:-postgres://postgres@127.0.0.1:5432/postgres}"
export MEILISEARCH_URL="${MEILISEARCH_URL:-http://127.0.0.1:7700}"
export MEILISEARCH_KEY="${MEILISEARCH_KEY:-}"
trap 'node library.mjs remove' EXIT
node library.mjs create
mqb run --config mqb.yaml --drain
node library.mjs search | tee out/before.txt
# Without --drain, mqb keeps running and applies these changes as they are committed.
node library.mjs change
mqb run --config mqb.yaml --drain
node library.mjs search | tee out/after.txt
