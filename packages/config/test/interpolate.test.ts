import { describe, expect, it } from "vitest";
import { checkConfiguration, endpointFromUri, loadConfiguration, parseUri } from "../src/index.ts";
import { workspaceRegistry } from "./workspace.ts";

const registry = await workspaceRegistry();
const AWKWARD = "a/b#c?d@e:f%g+h=i&j k\"l'm\\n$o${payload:id}p|q,r${env:HOME}${header:x}ü%FF";

function load(route: object, environment: Record<string, string>, envVars: object = {}) {
  const text = JSON.stringify({ env_vars: envVars, routes: { r: route } });
  const configuration = loadConfiguration([{ name: "c", text, format: "yaml" }], environment);
  const checked = checkConfiguration(configuration, registry, { concurrency: 1, batch_size: 1 });
  const problems = checked.problems.filter(({ level, code }) => level === "error" || /TEMPLATE|PLACEHOLDER/.test(code));
  expect(problems.map(({ message }) => message)).toEqual([]);
  return checked.routes[0]!.config;
}

function substituted(text: string, environment: Record<string, string>, envVars: object = {}): unknown {
  const source = { name: "c", text: JSON.stringify({ env_vars: envVars, text }), format: "yaml" } as const;
  return (loadConfiguration([source], environment).document as { text: unknown }).text;
}

describe("a variable inside a URL", () => {
  it.each([
    ["postgres://app:${V}@h/db", "q8Zr/Tk2+Lm9xW==", "postgres://app:q8Zr%2FTk2%2BLm9xW%3D%3D@h/db"],
    ["postgres://app:$V@h/db", "a:b@c", "postgres://app:a%3Ab%40c@h/db"],
    ["postgres://${V}:p@h/db", "me@corp:1", "postgres://me%40corp%3A1:p@h/db"],
    ["postgres://me@server:${V}@h/db", "a#b", "postgres://me@server:a%23b@h/db"],
    ["redis://:${V}@h", "a%2Fb%zz%", "redis://:a%2Fb%25zz%25@h"],
    ["redis://:${V}@h", "%FF/", "redis://:%25FF%2F@h"],
    ["redis+sentinel://u:${V}@h1:1,h2:2/master", "a,b/c", "redis+sentinel://u:a%2Cb%2Fc@h1:1,h2:2/master"],
    ["nats://u:${V}@a,nats://u:${V}@b", "a,b", "nats://u:a%2Cb@a,nats://u:a%2Cb@b"],
    ["mqtt+wss://u:${V}@a,b/mqtt", "ü ", "mqtt+wss://u:%C3%BC%20@a,b/mqtt"],
    ["nats://${V}@h", "to/ken", "nats://to%2Fken@h"],
    ["redis://${V}:6379", "::1", "redis://[::1]:6379"],
    ["postgres://app@${V}/db", "/run/postgresql", "postgres://app@%2Frun%2Fpostgresql/db"],
    ["https://h/${V}/x", "a b?c#d|e\\", "https://h/a%20b%3Fc%23d%7Ce%5C/x"],
    ["mqtt://h/${V}", "sensors/+/#", "mqtt://h/sensors/+/%23"],
    ["https://h/?a=${V}&b=1", "x&y=z+ #", "https://h/?a=x%26y=z%2B%20%23&b=1"],
    ["https://h/x#bearer_token=${V}", "a&b", "https://h/x#bearer_token=a%26b"],
    ["a.csv|filter?name == '${V}'", "a|b", "a.csv|filter?name == 'a%7Cb'"],
    ["${file:base}/db?password=${V}", "a&b", "${file:base}/db?password=a%26b"],
    ["postgres://${V}:${file:/run/pw}@h", "a/b", "postgres://a%2Fb:${file:/run/pw}@h"],
  ])("is encoded in %s", (text, value, expected) => {
    expect(substituted(text, { V: value })).toBe(expected);
  });

  it.each([
    ["${V}", "postgres://u:p%2F@h/db?a=1&b=2"],
    ["${V}/path", "https://u:p@h:1/base"],
    ["postgres://${V}@h/db", "user:password"],
    ["postgres://u:p@${V}/db", "h:5432"],
    ["kafka://${V}/t", "a:1,[::1]:2"],
    ["postgres://${V}", "u:p@h/db?a=1&b=2"],
    ["https://h/${V}", "a/b/c"],
    ["https://h/${V}", "a/b?c=1&d=2"],
    ["https://h/?${V}", "a=1&b=2"],
    ["https://h/?a=1&${V}", "b=2&c=3"],
    ["file://${V}/a.csv", "/my data"],
    ["ipc:///run/${V}", "my socket"],
    ["postgres://u:${file:${V}/pw}@h", "/run/my secrets"],
    ["postgres://h/d?where=name like '%${V}%'", "a+b"],
    ["is https://h down? ${V}", "a&b"],
    ["https://h is down: ${V}", "a#b"],
    ["a > 1 ? '${V}' : 'b'", "a&b"],
    ["data/${V}", "a#b"],
  ])("is unchanged in %s: %s", (text, value) => {
    expect(substituted(text, { V: value })).toBe(text.replace("${V}", value));
  });

  it("is encoded once on its way through env_vars, whose references to files stay references", () => {
    const envVars = { URL: "redis://:${PW}@h", LOGIN: "app:${file:pw}" };
    expect(substituted("${URL}/1", { PW: "a/b" }, envVars)).toBe("redis://:a%2Fb@h/1");
    expect(substituted("redis://${LOGIN}@h", {}, envVars)).toBe("redis://app:${file:pw}@h");
  });

  it.each(["name like '%2024%'", "a = 'x&y+z' or b = '100%'", "a = 'b c'"])("arrives as the SQL %s", (sql) => {
    expect(parseUri("postgres://h/d?where=${V}", "input", { V: sql }).params).toEqual([["where", sql]]);
    expect(parseUri("postgres://h/d?where=x = 1 and ${V}", "input", { V: sql }).params).toEqual([
      ["where", `x = 1 and ${sql}`],
    ]);
  });
});

describe.each([
  ["kafka://u:${V}@h/t", { kafka: { password: AWKWARD } }],
  ["kafka://h/t?username=u&password=${V}", { kafka: { password: AWKWARD } }],
  ["https://h/x?basic_auth=u:${V}", { http: { basic_auth: ["u", AWKWARD] } }],
  ['https://h/x?basic_auth=["u","${V}"]', { http: { basic_auth: ["u", AWKWARD] } }],
  ["null:|dlq?endpoint=kafka://u:${V}@h/t", { middlewares: [{ dlq: { endpoint: { kafka: { password: AWKWARD } } } }] }],
  ["fanout:?to=kafka://h/t?password=${V}%26username=u", { fanout: [{ kafka: { password: AWKWARD } }] }],
])("the password in %s", (uri, expected) => {
  it("reaches its option from a document", () => {
    expect(load({ from: "a.jsonl", to: uri }, { V: AWKWARD })).toMatchObject({ output: expected });
  });

  it("reaches its option from a command", () => {
    expect(endpointFromUri(uri, "output", registry, { V: AWKWARD })).toMatchObject(expected);
  });
});

it.each([
  ["redis://:${V}@h", "a/b&c"],
  ["${V}", "redis://:a%2Fb%26c@h"],
])("the URL of a state store in a parameter gets its password from %s", (store, value) => {
  const { params } = parseUri(`null:|deduplication?store=${store}`, "output", { V: value }).middlewares[0]!;
  expect(params).toEqual([["store", "redis://:a%2Fb%26c@h"]]);
});

describe("a template in a variable", () => {
  const keyOf = (to: unknown, environment: Record<string, string>) =>
    (load({ from: "a.jsonl", to }, environment) as { output: { kafka: { partition_key: string } } }).output.kafka
      .partition_key;

  it("is escaped inside a URI, where the route's own template still works", () => {
    expect(keyOf("kafka://h/t?partition_key=${V}-${payload:id}", { V: "${payload:id}" })).toBe(
      "$${payload:id}-${payload:id}",
    );
  });

  it("is escaped in an option if the variable is a credential", () => {
    expect(keyOf({ uri: "kafka://h/t", partition_key: "${TOKEN}" }, { TOKEN: "a${gen:uuid}" })).toBe("a$${gen:uuid}");
  });

  it("works if the variable holds an option or the whole URI", () => {
    expect(keyOf({ uri: "kafka://h/t", partition_key: "${MY_KEY}" }, { MY_KEY: "${payload:id}" })).toBe(
      "${payload:id}",
    );
    expect(keyOf("${TO}", { TO: "kafka://h/t?partition_key=${payload:id}" })).toBe("${payload:id}");
  });

  it("is part of a password in the long form", () => {
    const output = { kafka: { url: "h", topic: "t", username: "u", password: "${V}" } };
    expect(load({ input: { static: "x" }, output }, { V: AWKWARD })).toMatchObject({
      output: { kafka: { password: AWKWARD } },
    });
  });
});

it.each([{ static: "${TOKEN}" }, { static: { body: "${TOKEN}" } }])("a credential is no template in %j", (input) => {
  const config = load({ input, output: { file: { path: "a" } } }, { TOKEN: "a${gen:uuid}" });
  expect(JSON.stringify(config)).toContain("a$${gen:uuid}");
});
