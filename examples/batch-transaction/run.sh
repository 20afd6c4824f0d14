set -eu
export POSTGRES_URL="${POSTGRES_URL:-postgres://postgres@127.0.0.1:5432/postgres}"
rm -rf out
mkdir out
tsx main.ts
