import { describe, expect, it } from "vitest";
import { checkText } from "./support.ts";

const route = (fields: string): string =>
  `r:\n  input:\n    file:\n      path: p\n${fields.replace(/^/gm, "      ")}\n`;

describe("substituted values get the type of their field", () => {
  it.each(["012345", "yes#1", "1e3", "null", "~", "true", "0x1F", " # x", "a: b", "- a", "*x", "{}"])(
    "a string field preserves %j, quoted or unquoted",
    (value) => {
      for (const written of ["$P", "${P}", '"${P}"', "'${P}'", "${OTHER:-${P}"]) {
        const text = written.startsWith("${OTHER") ? 'csv: {separator: "${P}"}' : `csv: {separator: ${written}}`;
        const { file, lines } = checkText(route(text), { P: value });
        expect([file!["csv"], lines]).toEqual([{ separator: value }, []]);
      }
    },
  );

  it("numbers and booleans are coerced, even in quotes", () => {
    const { file, lines } = checkText(route('batch: ${N}\nratio: "${R}"\ndelete: ${D:-True}'), { N: "7", R: "0.5" });
    expect(lines).toEqual([]);
    expect(file).toMatchObject({ batch: 7, ratio: 0.5, delete: true });
  });

  it("a union field keeps a string that is one of its choices", () => {
    expect(checkText(route("source: $S"), { S: "auto" }).file).toMatchObject({ source: "auto" });
    expect(checkText(route("source: $S"), { S: "true" }).file).toMatchObject({ source: true });
  });

  it("an untyped field follows YAML rules", () => {
    expect(checkText(route("anything: [$A, '$A', x$A, $B, $C]"), { A: "7", B: "true", C: "~" }).file).toMatchObject({
      anything: [7, "7", "x7", true, null],
    });
  });

  it("route options are numbers and booleans", () => {
    const { checked, lines } = checkText("r: {input: {file: {path: p}}, batch_size: $N, exit_on_empty: $E}", {
      N: "9",
      E: "true",
    });
    expect(lines).toEqual([]);
    expect(checked.routes[0]!.plan!.options).toMatchObject({ batchSize: 9, exitOnEmpty: true });
    expect(checkText("r: {input: {file: {path: p}}, enabled: $E}", { E: "false" }).checked.routes).toEqual([]);
  });

  it("reaches nested endpoints and middlewares", () => {
    const text = `r:
  input: {file: {path: p}}
  output:
    legs: [{file: {path: $P, batch: $N}, middlewares: [{retry: {max_attempts: $N}}]}]
    middlewares: [{dlq: {endpoint: {file: {path: $P, batch: $N}}}}]
`;
    const { checked, lines } = checkText(text, { P: "1", N: "2" });
    expect(lines).toEqual([]);
    expect(checked.routes[0]!.config).toMatchObject({
      output: {
        legs: [{ file: { path: "1", batch: 2 }, middlewares: [{ retry: { max_attempts: 2 } }] }],
        middlewares: [{ dlq: { endpoint: { file: { path: "1", batch: 2 } } } }],
      },
    });
  });

  it("an unquoted empty variable counts as omitted", () => {
    const { file, lines } = checkText(route("batch: ${E:-}\nformat: $F"), { E: "", F: "" });
    expect(lines).toEqual([]);
    expect(file).toEqual({ path: "p" });
    expect(checkText("r:\n  input: {file: {path: $NAME}}", { NAME: "" }).lines).toEqual([
      'c.yml:2:18 r.input.file.path: "file" needs the field "path"; it is written, but the variable NAME is empty',
    ]);
  });

  it("an invalid value is reported with its variable, and a secret is masked", () => {
    expect(checkText(route("batch: $N"), { N: "many" }).lines).toEqual([
      'c.yml:5:14 r.input.file.batch: "batch" of "file" takes an integer, not "many" (from N)',
    ]);
    const { framed } = checkText(route("batch: $DB_PASSWORD"), { DB_PASSWORD: "hunter22" });
    expect(framed).toContain("not a string (from DB_PASSWORD)");
    expect(framed).not.toContain("hunter22");
  });
});
