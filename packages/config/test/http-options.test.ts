import { describe, expect, it } from "vitest";
import { expandRoute } from "../src/index.ts";
import { linesOf, routeLines } from "./lint/support.ts";
import { workspaceRegistry } from "./workspace.ts";

const registry = await workspaceRegistry();
const API = "https://api.example/x?a=1";
const SECRET = "s3cret&b=#c=%41|d";
const CREDENTIALS = { bearer_token: SECRET, headers: { "x-tenant": "acme" } };
const HEADERS = { authorization: `Bearer ${SECRET}`, "x-tenant": "acme" };

function expand(ends: object) {
  return expandRoute("r", { from: "in.jsonl", to: "out.jsonl", ...ends }, registry);
}

describe("the options next to an HTTP URI", () => {
  it("configure a target", () => {
    const options = { method: "PUT", batch_size: 100 };
    expect(expand({ to: { uri: API, ...CREDENTIALS, ...options } })).toMatchObject({
      problems: [],
      config: { output: { http: { url: API, custom_headers: HEADERS, ...options } } },
    });
  });

  it("configure a download", () => {
    const options = { format: "json", body: '{"q":1}', records_at: "", polling_interval_ms: 1000 };
    expect(expand({ from: { uri: API, ...CREDENTIALS, ...options } })).toMatchObject({
      problems: [{ code: "MQB_LINT_NO_POSITION" }],
      config: { input: { download: { url: API, custom_headers: HEADERS, ...options } } },
    });
  });

  it.each([
    [{ listen: true, ...CREDENTIALS }, { required_headers: HEADERS }],
    [{ listen: true, basic_auth: ["u", SECRET] }, { basic_auth: ["u", SECRET] }],
    [{ hmac_secret: SECRET }, { webhook_signature: { secret: SECRET } }],
  ])("configure a listener: %j", (options, expected) => {
    expect(expand({ from: { uri: "http://127.0.0.1:8080/in", ...options } })).toMatchObject({
      problems: [],
      config: { input: { http: { url: "127.0.0.1:8080", path: "/in", ...expected } } },
    });
  });

  it.each([
    ["to", API],
    ["from", API],
    ["from", "http://0.0.0.0:8080"],
    ["to", "wss://api.example/x"],
  ])("must be known: %s %s", (end, uri) => {
    const { config } = expand({ [end]: { uri, api_key: SECRET } });
    const lines = linesOf(JSON.stringify({ r: config }));

    expect(lines).toContainEqual(expect.stringMatching(/^error .*api_key/));
    expect(lines.join()).not.toContain("s3cret");
  });
});

describe("a credential option", () => {
  const names = "bearer_token basic_auth oauth2 oauth2.typo custom_headers headers headers.a header hmac_secret proxy";

  it.each(names.split(" "))("never stays in the query, even with an invalid value: %s", (name) => {
    for (const end of ["from", "to"]) {
      const expansion = expand({ [end]: `${API}&${name}=s3cret` });
      expect(JSON.stringify(expansion.config ?? {})).not.toMatch(/"url":"[^"]*s3cret/);
    }
  });

  it("is reported in the verbatim url of the long form", () => {
    const lines = routeLines(`input: {memory: {topic: a}}, output: {http: {url: "${API}&bearer_token=s3cret"}}`);

    expect(lines).toContainEqual(expect.stringContaining("is sent to the server"));
    expect(lines.join()).not.toContain("s3cret");
  });
});

it.each([
  ["kafka://host/orders", "https://api/ping?method=GET", ""],
  ["in.jsonl", "https://api/ping?method=HEAD", ""],
  ["http://0.0.0.0:8080", "https://api/users/${payload:id}?method=GET", ""],
  ["http://0.0.0.0:8080", "https://api/search?method=GET", undefined],
  ["kafka://host/orders", "https://api?method=GET&allow_override=true", undefined],
  ["kafka://host/orders", "https://api/search?method=GET&body=x", "x"],
  ["kafka://host/orders", "https://api/users/${payload:id}", undefined],
])("gives the requests from %s to %s the body %j", (from, to, body) => {
  const { config } = expandRoute("r", { from, to }, registry);
  expect(Object(config?.["output"]).http.body).toBe(body);
});
