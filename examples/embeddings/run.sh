set -eu
rm -rf out
mkdir out
export POSTGRES_URL="${POSTGRES_URL:-postgres://postgres@127.0.0.1:5432/postgres}"
export OPENAI_URL="${OPENAI_URL:-http://127.0.0.1:8080}"
export OPENAI_API_KEY="${OPENAI_API_KEY:-}"
export EMBEDDING_MODEL="${EMBEDDING_MODEL:-all-MiniLM-L6-v2}"
trap 'node search.mjs remove' EXIT
node search.mjs create
mqb run --config mqb.yaml --drain
node search.mjs ask "When do I get my money back?" "I cannot log in" "How long does shipping take?" | tee out/answers.txt
