set -eu
export POSTGRES_URL="${POSTGRES_URL:-postgres://postgres@127.0.0.1:5432/postgres}"
rm -rf out
mkdir out
# The log has the error and the stack of the dead letter.
tsx main.ts 2>out/log || { cat out/log; exit 1; }
