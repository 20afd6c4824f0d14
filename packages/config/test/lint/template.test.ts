import { describe, expect, it } from "vitest";
import { routeLines } from "./support.ts";

describe("a template token in a non-template field", () => {
  it("causes a warning", () => {
    expect(routeLines('input: {mqtt: {url: "mqtt://localhost", client_id: "${metadata:c}"}}')).toEqual([
      expect.stringMatching(
        /^warning MQB_LINT_TEMPLATE .*client_id: "client_id" of "mqtt" contains \$\{metadata:c\}, but the field is not a template, so it is used literally; use a literal value$/,
      ),
    ]);
  });

  it.each(['basic_auth: [u, "${env:PW}"]', 'basic_auth: [u, "${file:pw}"]', 'custom_headers: {a: "Bearer ${env:T}"}'])(
    "is an error if it refers to a secret: %s",
    (setting) => {
      const lines = routeLines(`input: {static: x}, output: {http: {url: "https://h", ${setting}}}`);
      expect(lines).toContainEqual(expect.stringMatching(/^error MQB_LINT_TEMPLATE /));
    },
  );

  it("is an error if a URL refers to a secret file that no host has read", () => {
    expect(routeLines('input: {redis_streams: {url: "rediss://:${file:pw}@h", stream: s}}')).toContainEqual(
      expect.stringMatching(
        /^error MQB_LINT_TEMPLATE .* contains \$\{file:…\}, which only configuration files and encryption/,
      ),
    );
  });

  it("suggests the variable syntax", () => {
    expect(routeLines('input: {mqtt: {url: "mqtt://localhost", client_id: "${env:ME}"}}')).toEqual([
      expect.stringMatching(/; write \$\{ME\} for the variable$/),
    ]);
  });

  it.each([
    'input: {static: "${gen:uuid}"}',
    'input: {static: {body: "${gen:uuid}"}}',
    'input: {memory: {topic: a}, middlewares: [{id: "${payload:n}"}]}',
    'input: {memory: {topic: a}, middlewares: [{lookup: {from: {http: {url: "https://h"}}, metadata: {k: "${payload:n}"}, into: x}}]}',
    'input: {mqtt: {url: "mqtt://localhost", client_id: "$${metadata:c} ${other:x}"}}',
    'input: {pulsar: {topic: "${payload:n}"}}',
  ])("is not reported: %s", (sides) => {
    expect(routeLines(sides)).toEqual([]);
  });

  it("is reported in the metadata of a static endpoint", () => {
    expect(routeLines('input: {static: {body: x, metadata: {k: "${gen:uuid}"}}}')).toEqual([
      expect.stringMatching(/^warning MQB_LINT_TEMPLATE .*static\.metadata\.k: /),
    ]);
  });
});

describe("other cases", () => {
  const cases: readonly (readonly [path: string, sides: (token: string) => string])[] = [
    [
      "r.input.sqlx.checkpoint_store",
      (token) =>
        `input: {sqlx: {url: "sqlite:x.db", table: t, cursor_column: id, cursor_id: c, checkpoint_store: "file:${token}.json"}}`,
    ],
    ["r.input.mqtt.client_id", (token) => `input: {mqtt: {url: "mqtt://localhost", topic: t, client_id: "${token}"}}`],
    ["r.input.static.metadata.x-id", (token) => `input: {static: {body: x, metadata: {x-id: "${token}"}}}`],
  ];

  it.each(
    cases.flatMap(([path, sides]) =>
      ["${now:date}", "${payload:id}", "${env:X}"].map((token) => [token, path, sides(token)] as const),
    ),
  )("%s in %s is reported with its location", (token, path, sides) => {
    const reported = routeLines(sides).filter((line) => line.includes(` ${path}: `) && line.includes(token));
    expect(reported).toHaveLength(1);
  });
});
