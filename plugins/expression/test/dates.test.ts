import { batchOf, Message } from "@mqb/core/plugin";
import expression from "@mqb/expression";
import { describe, expect, test } from "vitest";

const { evaluator, predicate } = expression.services!.expressions!;

function compute(source: string, t: unknown, options: object = { lenient: true, isField: true }): unknown {
  const message = new Message(JSON.stringify({ t, none: null }));
  return JSON.parse(Buffer.from(evaluator(source, options).evaluate(message)).toString());
}

function filter(source: string, t: unknown, lenient = true): boolean | string {
  const { matched, failed } = predicate(source, { lenient }).test(
    batchOf([new Message(JSON.stringify({ t, none: null }))]),
  );
  return failed ? (failed[0]!.error as Error).message : matched.length === 1;
}

describe.each([
  "2026-02-01 12:00:00+00",
  "2026-02-01 13:00:00.000+01",
  "2026-02-01 12:00",
  "2026-02-01 12:00:00 UTC",
  "1769947200",
  "1769947200000000",
  1769947200000,
  1769947200000000,
  { $date: "2026-02-01T12:00:00Z" },
  { $date: { $numberLong: "1769947200000" } },
])("the time %j", (t) => {
  test.each([
    "d(t) > d('2026-01-01') and d(t) < d('2026-02-01T12:00:00.000001Z')",
    "d(t) == d('2026-02-01T12:00:00Z')",
    "d(t) in [d('2026-02-01')..d('2026-02-02'))",
    "date(t) == 1769947200 and year(t) == 2026 and d(t).hour() == 12",
  ])("passes %s in both forms", (source) => {
    expect([filter(source, t), filter(source, t, false)]).toEqual([true, true]);
  });

  test.each([
    "t > '2026-01-01' and t < '2026-02-01 12:00:01'",
    "t == '2026-02-01T12:00:00Z' and t != '2026-02-01'",
    "d(t) == '2026-02-01T13:00+01:00'",
    "t in [d('2026-02-01')..d('2026-02-02'))",
  ])("passes %s in a short route", (source) => {
    expect(filter(source, t)).toBe(true);
  });
});

test.each([
  ["t == '2026-02-01'", "2026-02-01 00:00:00", true],
  ["t in ['a', '2026-02-01']", "2026-02-01 01:00:00+01", true],
  ["t == '2026-02-01'", "2026-02-02", false],
  ["t == '2026-02-01'", "1769904000", true],
  ["t == '2026-02-01'", 1769904000000, true],
  ["t == '2026-02-01'", null, false],
  ["t == '2026-02-01T12:00:00+01:00'", "2026-02-01T13:00:00+02:00", true],
  ["t == '2026-02-01T12:00:00+01:00'", "2026-02-01T13:00:00+01:00", false],
  ["'2026-02-01T12:00:00Z' != t", "2026-02-01 12:00:00Z", false],
  ["t != '2026-02-01'", "never", true],
  ["t > '2026-01-01'", "infinity", true],
  ["d(t).add('1d').isBefore('0001-01-01')", "-infinity", true],
  ["t > '9:30'", "10:00:00.5", true],
  ["time(t) == 3845", "03:04:05.678+02", true],
])("%s for %j is %s", (source, t, expected) => {
  expect(filter(source, t)).toBe(expected);
});

describe.each(["12/Oct/2021:03:31:44 +0000", "Europe/Berlin", true, [1]])("the unreadable time %j", (t) => {
  test.each([
    "d(t) > d('2026-01-01')",
    "not (d(t) > d('2026-01-01'))",
    "d(t) == d('2026-01-01')",
    "d('2026-01-01').isBefore(t)",
    "d(t).year() == 2021",
    "date(t) > 0",
    "t > '2026-01-01'",
    "none == null and d(t) > d('2026-01-01')",
  ])("fails the filter %s", (source) => {
    expect(filter(source, t)).toBe("t is not a date in ISO 8601 or a Unix time");
  });

  test.each(["d(t)", "string(d(t))", "d(t).format()", "[none, d(t).add('1d').tz('Asia/Tokyo')]", "toJson(d(t))"])(
    "fails the computation %s",
    (source) => {
      expect(() => compute(source, t)).toThrow(
        expect.objectContaining({ kind: "permanent", hint: expect.stringContaining("parseDate(t, ") }),
      );
    },
  );

  test("can be tested", () => {
    expect(compute("x = d(t); x.isValid() ? x : 'none'", t, { lenient: true })).toBe("none");
  });
});

test.each([null, ""])("%j is a missing date", (t) => {
  expect(compute("[d(t), d(t).year(), d(t).format(), d(t).isValid(), parseDate(t, '%F')]", t)).toEqual([
    null,
    null,
    null,
    false,
    null,
  ]);
  expect(["d(t) > d('2026-01-01')", "t < '2026-01-01'"].map((source) => filter(source, t))).toEqual([false, false]);
  expect(filter("d(t) > d('2026-01-01') or none == null", t, false)).toBe(true);
});

test.each([null, ""])("the date of %j has a default, and no text", (t) => {
  expect(compute("[d(t) ?? 1, parseDate(t, '%F') ?? 2, join([d(t), 3])]", t)).toEqual([1, 2, "3"]);
  expect(() => compute("`k-${d(t)}`", t, { lenient: true })).toThrow(/null or empty/);
});

test.each([20260201, "20260201", 20260201120000])("the digits %j are a date", (t) => {
  expect(filter("d(t).format('%F') == '2026-02-01' and year(t) == 2026 and t > '2026-01-01'", t)).toBe(true);
});

test.each(["2024", "202602011200", "63072000000", 63072000000])("the number %j is too doubtful to compare", (t) => {
  expect(filter("t < '1980-01-01'", t)).toBe("t is a number that could mean several times");
});

test("the hint for a zero date is to test it", () => {
  expect(() => compute("d(t)", "0000-00-00")).toThrow(
    expect.objectContaining({ hint: expect.stringContaining("isValid") }),
  );
});

test("a null in another field does not hide an unreadable number", () => {
  expect(filter("none == null and t > 5", "many")).toMatch(/non-numeric/);
  expect(() => compute("[none, number(t)]", "many")).toThrow(/invalid number/);
});

test("d() does not take Unix seconds for a day in 1970", () => {
  expect(filter("d(t) > d('2026-01-01')", 1769947200)).toMatch(/t looks like Unix seconds/);
  expect(filter("d(t) > d('2026-01-01')", 1769947200, false)).toMatch(/t looks like Unix seconds/);
  expect(filter("d(t * 1000) > d('2026-01-01')", 1769947200)).toBe(true);
});

test.each<[string, unknown, unknown]>([
  ["parseDate(t, '%d/%b/%Y:%H:%M:%S %z')", "12/Oct/2021:03:31:44 +0200", "2021-10-12T01:31:44Z"],
  ["parseDate(t, 'DD.MM.YYYY', 'Europe/Berlin')", "01.07.2026 12:00:00,25", "2026-07-01T12:00:00.250+02:00"],
  ["parseDate(t, 'YYYYMMDD').format('DD.MM.YYYY')", 20260131, "31.01.2026"],
  ["parseDate(t[0], t[1], t[2]).timestamp()", ["1/2/26", "M/D/YY", "Asia/Tokyo"], Date.UTC(2026, 0, 1, 15)],
  ["parseDate(t, 'DD.MM.YYYY').isValid()", "30.02.2026", false],
  ["d(t).tz('Europe/Berlin').startOf('hour')", "2026-10-25T01:30:00Z", "2026-10-25T02:00:00+01:00"],
  ["d(t).endOf('month').format('%F')", "0004-02-03", "0004-02-29"],
  ["`${d(t)}`", "2026-02-01 12:00:00.123456+00", "2026-02-01T12:00:00.123456Z"],
  [
    "map(t, duration(#))",
    ["02:00:00", "-00:00:01", "1 day 02:03:04.7", "-1 days +25:00:00"],
    [7200, -1, 93784.7, 3600],
  ],
  ["d('2026-01-31 00:00:00.0009').add(t)", "1 year 1 mon -3 days 04:05:06.000101", "2027-02-25T04:05:06.001001Z"],
  ["replace(t, '.', '$&')", "a.b.c", "a$&b$&c"],
  ["t.replace('', 'x')", "ab", "ab"],
  ["replace(t, 'a', 'b')", null, null],
  ["join(t, ', ')", ["a", null, 1.5, true], "a, 1.5, true"],
  ["join(split(t, ' '))", "a b", "a,b"],
  ["toJson(parseJson(t))", '{ "b": 12345678901234567890.5, "a": ["é"] }', '{"b":12345678901234567890.5,"a":["é"]}'],
  ["parseJson(t).a", { a: 1 }, 1],
])("%s of %j", (source, t, expected) => {
  expect(compute(source, t)).toEqual(expected);
});

test.each<[string, unknown, RegExp]>([
  ["parseDate(t, 'DD.MM.YYYY')", "01/31/2026", /^t is not a valid date in the format DD.MM.YYYY$/],
  ["[none, parseJson(t)]", "{a: 1}", /^t is not valid JSON$/],
  ["join(t)", [[1]], /^join: an item/],
  ["d(t).year()", "infinity", /infinite/],
  ["d(t).add(1e9, 'year')", "2026-01-01", /out of range/],
  ["replace(t, 'a', t)", "a".repeat(100_000), /steps/],
])("%s rejects its message", (source, t, reason) => {
  expect(() => compute(source, t)).toThrow(reason);
});

test.each([
  ["d(t) > d('01/02/2026')", /"01\/02\/2026" is not a valid date/],
  ["parseDate(t, 'MM/YYYY')", /invalid date format: it lacks a day/],
  ["d(t).format('Do MMM') == ''", /invalid date format: it has the unknown letters o/],
  ["parseDate(t, '%F', 'Berlin')", /unknown time zone/],
])("%s does not compile", (source, reason) => {
  expect(() => predicate(source)).toThrow(reason);
});

test.each([
  [true, '{"id":1,"name":{"z":1,"a":2},"at":"2026-02-01T12:00:00.500Z"}'],
  [false, '{"id":1,"at":"2026-02-01T12:00:00Z","name":{"a":2,"z":1}}'],
])("the order of members, and the fraction of a second, with lenient: %s", (lenient, json) => {
  const document = compute("{id: 1, name: {z: 1, a: 2}, at: d(t), id: 2}", "2026-02-01 12:00:00.5", { lenient });
  expect(JSON.stringify(document)).toBe(json);
});
