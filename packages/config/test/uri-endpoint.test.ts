import { createRegistry } from "@mqb/core";
import { definePlugin } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { endpointFromUri, packageFor } from "../src/index.ts";
import { fakeRegistry } from "./fake-plugin.ts";

const registry = fakeRegistry();
const output = (uri: string) => endpointFromUri(uri, "output", registry);
const input = (uri: string) => endpointFromUri(uri, "input", registry);

function failure(run: () => unknown): { code: string; message: string; hint?: string } {
  try {
    run();
  } catch (error) {
    return error as never;
  }
  throw new Error("expected an error");
}

describe("parameters become fields by the type in the schema", () => {
  it.each([
    ["format=raw", { format: "raw" }],
    ["batch=7", { batch: 7 }],
    ["ratio=0.5", { ratio: 0.5 }],
    ["delete=true", { delete: true }],
    ['csv={"separator":";"}', { csv: { separator: ";" } }],
    ['columns=["a","b"]', { columns: ["a", "b"] }],
    ["source=auto", { source: "auto" }],
    ["source=false", { source: false }],
    ["anything=2024", { anything: "2024" }],
    ['anything={"a":1}', { anything: { a: 1 } }],
  ])("%s", (query, fields) => {
    expect(output(`file:x?${query}`)).toEqual({ file: { path: "x", ...fields } });
  });

  it("keeps a number as a string in a string field", () => {
    expect(output("db://h?table=2024")).toEqual({ db: { url: "db://h", table: "2024" } });
  });

  it.each(["batch=ten", "delete=yes", "ratio="])("passes on %s for the check to reject", (query) => {
    const [name, value] = query.split("=");
    expect(output(`file:x?${query}`)).toEqual({ file: { path: "x", [name!]: value } });
  });

  it("rejects an invalid choice with a suggestion and a list", () => {
    expect(failure(() => output("file:x?format=cvs"))).toMatchObject({
      code: "MQB_CONFIG_URI_CHOICE",
      message: 'the query param "format" of "file" cannot be "cvs"',
      hint: 'did you mean "csv"? it takes: normal, raw, csv',
    });
  });

  it("rejects a string where JSON is required, with examples", () => {
    expect(failure(() => output("file:x?csv=tab"))).toMatchObject({
      code: "MQB_CONFIG_URI_JSON",
      message: expect.stringContaining("JSON literal"),
      hint: 'write csv={"separator":"value"} or csv.separator=value',
    });
    expect(failure(() => output("file:x?columns=a,b")).hint).toBe('write columns=["a","b"]');
    expect(failure(() => output('file:x?columns={"a":1}')).code).toBe("MQB_CONFIG_URI_JSON");
  });

  it("accepts a single value for a list", () => {
    expect(output("file:x?columns=a")).toMatchObject({ file: { columns: ["a"] } });
  });

  it("rejects a parameter given twice", () => {
    expect(failure(() => output("file:x?format=raw&format=csv")).code).toBe("MQB_CONFIG_URI_REPEATED");
  });

  it("rejects an unknown parameter, with the nearest or the known ones", () => {
    const error = failure(() => output("file:x?formt=raw"));
    expect(error).toMatchObject({
      code: "MQB_CONFIG_URI_PARAM",
      message: `unrecognised query param "formt" of "file"`,
    });
    expect(error.hint).toBe('did you mean "format"? See `mqb describe file`');
    expect(failure(() => output("file:x?zzzzzz=1")).hint).toMatch(/^it takes: path, format,.*`mqb describe file`$/);
  });
});

describe("a member of an object field", () => {
  it.each([
    ["csv.separator=auto", { csv: { separator: "auto" } }],
    ["sealing.key=k&sealing.name=n", { sealing: { key: "k", name: "n" } }],
    ["sealing.keys.old.key=a.b", { sealing: { keys: { "old.key": "a.b" } } }],
    ['sealing={"key":"k"}&sealing.name=n', { sealing: { key: "k", name: "n" } }],
  ])("is reached with a dot: %s", (query, fields) => {
    expect(output(`file:x?${query}`)).toEqual({ file: { path: "x", ...fields } });
  });

  it("is rejected if unknown, with a list of members", () => {
    const error = failure(() => output("file:x?csv.seperator=;"));
    expect(error).toMatchObject({ code: "MQB_CONFIG_URI_PARAM", hint: expect.stringContaining('"csv.separator"?') });
    expect(failure(() => output("file:x?path.x=1")).code).toBe("MQB_CONFIG_URI_PARAM");
  });

  it("is rejected when it is given twice", () => {
    const twice = [
      "csv.separator=;&csv.separator=,",
      'csv={"separator":";"}&csv.separator=,',
      'csv.separator=;&csv={"quote":"x"}',
    ];
    expect(twice.map((query) => failure(() => output(`file:x?${query}`)).code)).toEqual(
      twice.map(() => "MQB_CONFIG_URI_REPEATED"),
    );
  });

  it("cannot be the prototype", () => {
    expect(failure(() => output('file:x?anything={"a":{"__proto__":{"b":1}}}')).code).toBe("MQB_CONFIG_URI_KEY");
    expect(failure(() => output("file:x?sealing.keys.__proto__=1")).code).toBe("MQB_CONFIG_URI_PARAM");
    expect(failure(() => output("file:x?__proto__.b=1")).code).toBe("MQB_CONFIG_URI_PARAM");
    expect(({} as { b?: unknown }).b).toBeUndefined();
  });

  it("of a driver's parameter stays with the driver", () => {
    expect(input("db://h/d?pool.size=4&tls.required=true")).toEqual({
      db: { url: "db://h/d?pool.size=4", tls: { required: true } },
    });
  });
});

describe("an endpoint whose URL carries driver options", () => {
  it("keeps unknown parameters on the URL", () => {
    expect(input("db://h/d?sslmode=require&table=t&app=a b")).toEqual({
      db: { url: "db://h/d?sslmode=require&app=a%20b", table: "t" },
    });
  });

  it("keeps a parameter that is named like an object field but is not JSON", () => {
    expect(input("db://h/d?tls=true")).toEqual({ db: { url: "db://h/d?tls=true" } });
    expect(input('db://h/d?tls={"required":true}')).toEqual({ db: { url: "db://h/d", tls: { required: true } } });
  });

  it("still rejects a typo in a field name", () => {
    expect(failure(() => input("db://h/d?tabel=t")).hint).toMatch(/did you mean "table"/);
  });

  it("uses url= verbatim and then rejects driver options", () => {
    expect(input("db://h/d?url=db%3A%2F%2Fx%2Fy%3Fz%3D1&table=t")).toEqual({ db: { url: "db://x/y?z=1", table: "t" } });
    expect(failure(() => input("db://h/d?url=db%3A%2F%2Fx&sslmode=require")).code).toBe("MQB_CONFIG_URI_PARAM");
  });
});

describe("schemes", () => {
  it("name the package of one that is not installed", () => {
    expect(failure(() => input("kafka://h/t"))).toMatchObject({
      code: "MQB_CONFIG_URI_SCHEME",
      message: 'the plugin for "kafka:" is not installed',
      hint: "install @mqb/kafka",
    });
  });

  it("list the known schemes for an unknown one", () => {
    const error = failure(() => input("flie://x"));
    expect(error.message).toBe('unknown scheme "flie:"');
    expect(error.hint).toBe(
      'did you mean "file:"? known schemes: db, fanout, file, legs, null, request, response, switch',
    );
  });

  it("name the package of a similar scheme that is not installed", () => {
    expect(failure(() => input("kafak://x")).hint).toMatch(/^did you mean "kafka:"\? \(install @mqb\/kafka\) known/);
  });

  it("name the plugin that a registry in code lacks", () => {
    const error = failure(() => endpointFromUri("dead.jsonl", "output", createRegistry([])));
    expect(error.hint).toBe("pass the plugin of @mqb/file to createRegistry");
  });

  it("do not suggest installing an installed package", () => {
    const standard = definePlugin({ name: "@mqb/standard", apiVersion: 2 });
    const installed = createRegistry([standard], { packageFor });
    expect(failure(() => endpointFromUri("response:", "output", installed))).toMatchObject({
      message: '"response:" is not available',
      hint: "the installed @mqb/standard does not have it; a newer version may",
    });
  });

  it("fall back on the name of an endpoint, with parameters only", () => {
    expect(input("own-name:?size=3")).toEqual({ own_name: { size: 3 } });
    expect(failure(() => input("own_name:abc")).code).toBe("MQB_CONFIG_URI_BODY");
  });
});

describe("middlewares of a URI", () => {
  it("accept fields and keep their order", () => {
    expect(output("null:|retry?max_attempts=5|dlq?endpoint=file:d.jsonl")).toEqual({
      null: {},
      middlewares: [{ retry: { max_attempts: 5 } }, { dlq: { endpoint: { file: { path: "d.jsonl" } } } }],
    });
  });

  it("receive the whole query if they accept a string", () => {
    expect(input("file:a|filter?amount > 1 and b=='c'")).toEqual({
      file: { path: "a" },
      middlewares: [{ filter: "amount > 1 and b=='c'" }],
    });
    expect(input("file:a|filter?expression=x&on_error=drop")).toMatchObject({
      middlewares: [{ filter: { expression: "x", on_error: "drop" } }],
    });
    expect(failure(() => input("file:a|filter")).code).toBe("MQB_CONFIG_URI_MIDDLEWARE_VALUE");
  });

  it("are rejected when unknown, with the nearest or the package", () => {
    expect(failure(() => output("null:|retrry"))).toMatchObject({
      code: "MQB_CONFIG_URI_MIDDLEWARE",
      hint: 'did you mean "retry"?',
    });
    expect(failure(() => output("null:|encryption?key=abc"))).toMatchObject({ hint: "install @mqb/encryption" });
    expect(failure(() => output("null:|retry?atempts=1")).code).toBe("MQB_CONFIG_URI_PARAM");
  });

  it.each(["regex", "grok"])("name the expression that does the job of %s", (name) => {
    expect(failure(() => output(`null:|${name}?pattern=a`))).toMatchObject({
      hint: expect.stringContaining("extract("),
    });
  });

  it("do not start at a | inside a template", () => {
    expect(output("file:${payload:id | upper}.csv")).toEqual({ file: { path: "${payload:id | upper}.csv" } });
  });

  it.each(["file:${at|date:%Y/%m}/", "file:${id | upper}.csv"])("explain the | inside %s", (uri) => {
    expect(failure(() => output(uri))).toMatchObject({ hint: expect.stringMatching(/filters.*partition_time/) });
  });
});

describe("nested URIs", () => {
  it("become endpoints wherever the definition has one, at any depth", () => {
    expect(output("legs:?to=file:a.jsonl&to=file:b.txt%3Fformat=raw%7Cretry&to=legs:%3Fto=null:")).toEqual({
      legs: [
        { file: { path: "a.jsonl" } },
        { file: { path: "b.txt", format: "raw" }, middlewares: [{ retry: {} }] },
        { legs: [{ null: {} }] },
      ],
    });
  });

  it("are rejected before anything is opened", () => {
    expect(failure(() => output("legs:?to=nosuch://x")).message).toBe('unknown scheme "nosuch:"');
    expect(failure(() => output("null:|dlq?endpoint=kafka://h/t")).hint).toBe("install @mqb/kafka");
  });

  it("are not substituted twice", () => {
    expect(endpointFromUri("legs:?to=file:%24{X}", "output", registry, { X: "wrong" })).toEqual({
      legs: [{ file: { path: "${X}" } }],
    });
  });
});
