version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
    commit-message: { prefix: build, include: scope }
    groups:
      aws: { patterns: ["@aws-sdk/*"] }
      opentelemetry: { patterns: ["@opentelemetry/*"] }
      compatible: { update-types: [minor, patch] }
    ignore:
      # The types follow the oldest supported version of Node.js.
      - { dependency-name: "@types/node", update-types: ["version-update:semver-major"] }
  - package-ecosystem: github-actions
    directory: /
    schedule: { interval: monthly }
    commit-message: { prefix: ci }
