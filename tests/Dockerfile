# The toolchain that scripts/services needs to install and run every test server. See compose.yaml.
FROM node:20-bookworm

RUN apt-get update \
  && apt-get install --yes --no-install-recommends chromium maven openjdk-17-jdk-headless python3-venv rsync sqlite3 \
  && rm -rf /var/lib/apt/lists/*
COPY --from=golang:1.26-bookworm /usr/local/go /usr/local/go
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/micromamba
ENV PATH=/usr/local/go/bin:$PATH

WORKDIR /workspace
# Work on a copy, because node_modules contains binaries for the platform that installed it.
ENTRYPOINT ["sh", "-c", "rsync -rlpt --delete --filter=':- .gitignore' /checkout/ . && exec \"$@\"", "--"]
