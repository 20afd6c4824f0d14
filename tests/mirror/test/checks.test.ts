import { describe, expect, it } from "vitest";
import { CopyAudit } from "../src/copy-audit.ts";
import type { Contents, Value } from "../src/databases/database.ts";
import type { Finding, RunResult } from "../src/fuzz-run.ts";
import { compareContents } from "../src/oracle.ts";
import { hasFailed, summarize } from "../src/report.ts";
import { findLeaks } from "../src/steps/leaks.ts";
import { markerOf } from "../src/steps/rows.ts";

describe("the oracle", () => {
  const column = (...values: Value[]): Contents => ({ columns: ["v"], rows: values.map((value) => [value]) });
  const compare = (type: string, source: Contents, target: Contents): string[] =>
    compareContents([{ name: "v", type, nullable: true }], source, target, false);

  it.each([
    ["numeric(12,2)", "10.00", "10"],
    ["numeric(30,6)", "0.000001", "1e-6"],
    ["numeric(30,6)", "-0.000120", "-1.2e-4"],
    ["double precision", "1e+300", "1e300"],
    ["boolean", "t", "1"],
    ["timestamp with time zone", "2024-02-29 12:30:00.5+00", "2024-02-29T12:30:00.500000Z"],
    ["jsonb", '{"b": 1.50, "a": []}', '{"a":[],"b":1.5}'],
  ])("accepts another spelling of a value of type %s", (type, source, target) => {
    expect(compare(type, column(source), column(target))).toEqual([]);
  });

  it.each<[string, Value, Value]>([
    ["numeric(12,2)", "10", "1"],
    ["numeric(30,6)", "0.000001", "1e-7"],
    ["numeric(30,6)", "123456789012345678901234.567891", "1.2345678901234569e23"],
    ["bigint", "9007199254740993", "9007199254740992"],
    ["text", "a", "a "],
    ["text", "", null],
    ["text", "1.50", "1.5"],
    ["bytea", Buffer.from([0xff]), "ff"],
    ["timestamp with time zone", "2024-02-29 12:30:00+00", "2024-02-29 12:30:00+01"],
    ["jsonb", "[9007199254740993]", "[9007199254740992]"],
    ["jsonb", '"12"', "12"],
    ["jsonb", "null", null],
  ])("distinguishes the %s values %j and %j", (type, source, target) => {
    expect(compare(type, column(source), column(target))).toHaveLength(2);
  });

  it("counts equal rows", () => {
    expect(compare("text", column("a", "b", "a"), column("b", "a"))).toEqual(['1 missing rows (v): ["a"]']);
  });

  it("compares the columns of empty tables", () => {
    expect(compare("text", column(), { columns: ["V"], rows: [] })).toEqual(["missing column v", "extra column V"]);
  });
});

it("reports a second copy unless it is excused until the next drain", () => {
  const audit = new CopyAudit("public");
  for (const line of ["INFO copying public.my table", "INFO copying public.b"]) audit.read(line);
  audit.interrupted();
  for (const line of ["WARN copying public.b again: killed", "WARN copying public.my table again: x"]) audit.read(line);
  audit.drained();
  audit.read("WARN copying public.b again: y");
  expect(audit.needless).toEqual(["WARN copying public.my table again: x", "WARN copying public.b again: y"]);
});

it("fails a campaign with one difference, or in which 5 % of the runs stop", () => {
  const campaign = (runs: number, kind: Finding["kind"]): RunResult[] =>
    Array.from({ length: runs }, (_, seed) => ({
      ...{ seed, source: "postgres", target: "sqlite", hasUnstorableValue: false, transcript: [] },
      findings: seed === 0 ? [{ kind, detail: "" }] : [],
    }));
  expect([campaign(21, "stopped"), campaign(20, "stopped"), campaign(99, "difference")].map(hasFailed)).toEqual([
    false,
    true,
    true,
  ]);
});

it("lists stops by cause, and fails a campaign for a leak but not for an expected stop", () => {
  const run = (kind: Finding["kind"]): RunResult => ({
    ...{ seed: 1, source: "postgres", target: "sqlite", hasUnstorableValue: false, transcript: [] },
    findings: [{ kind, detail: "", cause: "why" }],
  });
  expect([[run("expected stop")], [run("leak")]].map(hasFailed)).toEqual([false, true]);
  expect(summarize([run("expected stop"), run("stopped")])).toContain(
    "| expected | why | 1 (50.0 %) |\n| unexpected | why | 1 (50.0 %) |",
  );
});

it.each(["utf8", "hex", "base64"] as const)("finds a hidden value that is stored as %s, at any offset", (encoding) => {
  for (const prefix of ["", "a", "ab"]) {
    const text = Buffer.from(`${prefix}${markerOf("card")}1234`).toString(encoding);
    expect(findLeaks(["card", "phone"], [{ location: "t", text }])).toEqual([expect.stringMatching(/^card is in t/)]);
  }
});
