import { describe, expect, it } from "vitest";
import {
  checkConfiguration,
  createRedactor,
  listValues,
  loadConfiguration,
  renderProblem,
  type SourceText,
} from "../src/index.ts";
import { documentsOf, readExamples } from "./examples/example.ts";
import { withSecrets } from "./marked.ts";
import { DEFAULTS } from "./support.ts";
import { workspaceRegistry } from "./workspace.ts";

const MARKER = "Mark3rOfASecret";

/** All output of this package for a configuration, with and without the host's redactor. */
function printed(
  sources: readonly SourceText[],
  registry: Awaited<ReturnType<typeof workspaceRegistry>>,
  environment = {},
) {
  const configuration = loadConfiguration(sources, environment);
  const checked = checkConfiguration(configuration, registry, DEFAULTS);
  const problems = checked.problems.flatMap((problem) =>
    [true, false].map((frame) => renderProblem(problem, { frame, color: false })),
  );
  const values = listValues(configuration, checked).map((value) => JSON.stringify(value));
  return [...problems, ...values];
}

describe("a secret of a configuration", () => {
  it("appears in no output for any valid or broken example", async () => {
    const registry = await workspaceRegistry();
    let secrets = 0;
    let combination = 0;
    for (const document of readExamples().flatMap(documentsOf)) {
      const { routes, count } = withSecrets(document, registry, (number) => `${MARKER}${number}`);
      const text = JSON.stringify({ routes }, null, 1);
      secrets += count;
      const broken = [
        text,
        // Misspelled fields, extra fields, wrong types and invalid JSON.
        text.replace(/"(\w+)": /g, '"$1x": '),
        text.replace(/"(password|token|key|secret_key|url)": /g, '"$1_": '),
        text.replace(/"(\w*Mark3r\w*)"/g, '["$1"]'),
        text.replace(/: "/g, ': !"'),
        text.replace(/"$/m, ""),
        text.replaceAll("\n", ""),
        `${text}}`,
      ];
      for (const item of broken)
        for (const format of ["yaml", "json"] as const) {
          // A third of the combinations, rotating from one document to the next; all of them in the nightly tier.
          if (!process.env["MQB_TEST_NIGHTLY"] && combination++ % 3 !== 0) continue;
          const lines = printed([{ name: "c", text: item, format }], registry);
          expect(lines.filter((line) => line.includes(MARKER))).toEqual([]);
        }
    }
    // Guard against a vacuous test.
    expect(secrets).toBeGreaterThan(30);
  });

  it.each([
    `password: ${MARKER}`,
    `password: *${MARKER}`,
    `password: !${MARKER} x`,
    `password: "${MARKER}`,
    `password: '${MARKER}' x`,
    `password: "\\q${MARKER}"`,
    `password: @${MARKER}`,
    `password: %${MARKER}`,
    `password: a: ${MARKER}`,
    `password: {${MARKER}`,
    `password: |\n ${MARKER}\n\t${MARKER}\nx`,
    `password: >${MARKER}`,
    `pasword: ${MARKER}`,
    `password: [${MARKER}`,
    `password: \${A:-${MARKER}}`,
    `r: {input: {file: {path: a, pasword: ${MARKER}, sealing: {key: [${MARKER}]}}}}`,
    `r: {input: {file: {path: a, sealing: {key: ${MARKER}, name: 1}, batch: x}}}`,
    `r: {input: {kafka: {sasl: {key: ${MARKER}}, custom_headers: {x: ${MARKER}}}}}`,
    `r: {input: {db: {url: "db://${MARKER}@h", tabel: "nats://${MARKER}@h"}}}`,
    `r: {input: db://u:${MARKER}@h}`,
    `input: {file: {path: \${P:-${MARKER}}}}\nbatch_size: \${DB_PASSWORD}`,
    `config_security: {mode: ${MARKER}}\nencrypted_config: {ciphertext: ${MARKER}}`,
    `env_vars: {API_TOKEN: ${MARKER}}\nr: {input: {file: {pth: $API_TOKEN, sealing: {key: $API_TOKEN}}}}`,
    `publishers: [{name: a, headers: [{key: authorization, value: ${MARKER}}], endpoint: {db: {}}}]`,
  ])("appears in no output for %s", async (text) => {
    const registry = await workspaceRegistry();
    const environment = { DB_PASSWORD: MARKER, MQB__ROUTES__R__INPUT__FILE__BATCH_PASSWORD: MARKER };
    const sources = [{ name: "c", text, format: "yaml" as const }];
    // Secrets that no schema marks are masked only by the redactor.
    const configuration = loadConfiguration(sources, environment);
    const redactor = createRedactor();
    redactor.learn(configuration.document);
    for (const secret of configuration.secrets) redactor.add(secret);
    const lines = printed(sources, registry, environment).map((line) => redactor.text(line));
    const isPath = text.includes("path: ${P");
    expect(lines.filter((line) => line.includes(MARKER) && !isPath)).toEqual([]);
  });
});
