import { describe, expect, it, vi } from "vitest";
import { parseUri } from "../src/index.ts";

const parse = (uri: string, environment: Record<string, string> = {}) => parseUri(uri, "input", environment);

describe("parseUri", () => {
  it.each(["orders.csv", "./orders", "data/orders", "../a.b?format=csv", "/tmp/x?format=csv|retry"])(
    "treats %s, a path without a scheme, as a file",
    (path) => {
      expect(parse(path)).toEqual({ ...parse(`file:${path}`), shown: path, text: path, bare: true });
    },
  );

  it.each([
    ["select 1 where a like '%2024%'", "select 1 where a like '%2024%'"],
    ["select 1 where a like '%12'", "select 1 where a like '%12'"],
    ["select 1 where a LIKE '%24'", "select 1 where a LIKE '%24'"],
    ["select 1 where a like '%25%'", "select 1 where a like '%25%'"],
    ["select a %7C%7C '%25'", "select a || '%'"],
    ["select%20%41", "select A"],
  ])("reads the query %s", (written, query) => {
    expect(parse(`sqlite://a.db?query=${written}`).params).toEqual([["query", query]]);
  });

  it("splits scheme, body and parameters", () => {
    expect(parse("kafka://h:9092/orders?group_id=a&format=")).toMatchObject({
      scheme: "kafka",
      body: "//h:9092/orders",
      params: [
        ["group_id", "a"],
        ["format", ""],
      ],
      middlewares: [],
    });
  });

  it("keeps the order of middlewares and treats - as _", () => {
    const { middlewares } = parse("file:a|weak-join?x=1|metrics|filter?amount > 1 and b=='c'");
    expect(middlewares).toEqual([
      { name: "weak_join", query: "x=1", params: [["x", "1"]] },
      { name: "metrics", params: [] },
      { name: "filter", query: "amount > 1 and b=='c'", params: [["amount > 1 and b", "='c'"]] },
    ]);
  });

  it("decodes parameters, and only valid codes", () => {
    expect(parse("file:a%20b?x=%7Cp%26q&y=50%&z=a+b&w=%C3%A4%FF").params).toEqual([
      ["x", "|p&q"],
      ["y", "50%"],
      ["z", "a+b"],
      ["w", "%C3%A4%FF"],
    ]);
    expect(parse("file:a%20b").body).toBe("a%20b");
  });

  it("reads - as standard input or output by its side", () => {
    expect(parse("-?format=csv")).toMatchObject({ scheme: "file", body: "///dev/stdin", params: [["format", "csv"]] });
    expect(parse("-|filter?a").middlewares).toHaveLength(1);
    expect(parseUri("-", "output")).toMatchObject({ scheme: "file", body: "///dev/stdout" });
  });

  it.each([
    ["", /is empty/],
    ["orders?format=raw", /"orders\?format=raw" is not an endpoint URI.*no scheme/],
    ["file:a|", /not followed by a middleware/],
    ["file:a||retry", /not followed by a middleware/],
  ])("rejects %j", (uri, message) => {
    expect(() => parse(uri)).toThrow(message);
  });

  it("suggests a path for a bare word, so that the files of a folder keep their formats", () => {
    expect(() => parse("in")).toThrow(expect.objectContaining({ hint: expect.stringContaining("./in for a folder") }));
  });

  it.each([
    ["C:\\data\\a.csv", { scheme: "file", body: "C:/data/a.csv", bare: true }],
    ["c:/shop.db?table=t", { scheme: "sqlite", body: "c:/shop.db" }],
    ["out\\", { scheme: "file", body: "out/" }],
    ["file:///C:/a.csv?sep=\\t", { body: "C:/a.csv", params: [["sep", "\\t"]] }],
    ["mqtt://host/a\\b", { body: "//host/a\\b" }],
  ])("reads %s on Windows", (uri, expected) => {
    vi.spyOn(process, "platform", "get").mockReturnValue("win32");
    try {
      expect(parse(uri)).toMatchObject(expected);
    } finally {
      vi.restoreAllMocks();
    }
  });

  it("treats a drive letter as a missing scheme", () => {
    expect(() => parse("C:\\data\\a.jsonl")).toThrow(
      expect.objectContaining({ hint: "for a file write file:///C:/data/a.jsonl" }),
    );
  });
});

describe("variables in a URI", () => {
  it("are substituted before parsing", () => {
    expect(parse("${A}?x=$B&y=${C:-d}", { A: "file:p|retry", B: "1" })).toMatchObject({ scheme: "file", body: "p" });
    expect(parse("file:$B?y=${C:-d}&z=${B:-q}", { B: "1" })).toMatchObject({
      body: "1",
      params: [
        ["y", "d"],
        ["z", "1"],
      ],
    });
  });

  it("are an error when they are not set", () => {
    expect(() => parse("file:${NOPE_VAR}")).toThrow(/variable NOPE_VAR .* is not set/);
    expect(() => parse("nats://u:pw12@h?subject=$NOPE_VAR")).toThrow(/variable NOPE_VAR .* is not set/);
    for (const uri of ["nats://u:pa$sWord7@h", "nats://h?password=pa$sWord7"])
      expect(() => parse(uri)).toThrow(/^(?!.*sWord7).*after a \$ in a secret .* is not set/s);
    expect(() => parse("file:a?x=$nope")).toThrow(/variable nope/);
  });

  it("leave the name of a parameter such as $top alone", () => {
    expect(parse("http://h/users?$top=5&$select=id")).toMatchObject({
      params: [
        ["$top", "5"],
        ["$select", "id"],
      ],
    });
    for (const query of ["$NOPE_VAR=5", "$nope", "a=$nope=5"])
      expect(() => parse(`http://h/users?${query}`)).toThrow(/is not set/);
  });

  it("leave a literal $ alone where it is written %24, and where no name follows", () => {
    expect(parse("static:?body=hi $%7Bgen:counter%7D&price=5$ %24HOME", { HOME: "/h" }).params).toEqual([
      ["body", "hi ${gen:counter}"],
      ["price", "5$ $HOME"],
    ]);
  });

  it("leave message templates alone, but reject ${env:…}", () => {
    expect(parse("static:?body=${gen:counter}").params).toEqual([["body", "${gen:counter}"]]);
    expect(() => parse("static:?body=${env:HOME}")).toThrow(
      expect.objectContaining({ code: "MQB_CONFIG_URI_TEMPLATE", hint: "write $%7Benv:HOME%7D" }),
    );
  });

  it("never show the value of another parameter in the error", () => {
    expect(() => parse("db://u:hunter22@h/d?t=${NOPE}")).toThrow(
      expect.objectContaining({ message: expect.not.stringContaining("hunter22") }),
    );
  });
});
