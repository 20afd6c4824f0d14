set -eu
rm -rf out
tsx --test price.test.ts
tsx main.ts --drain
