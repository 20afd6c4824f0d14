import {
  compileDateReader,
  compileDateWriter,
  DateTime,
  readAnyTime,
  readBase64,
  readDateTime,
  readDuration,
  readUnixTime,
  TimeZone,
} from "@mqb/sdk/tables";
import { describe, expect, it } from "vitest";

describe("readDateTime", () => {
  it.each([
    ["2026-02-01", "2026-02-01"],
    ["2026-2-1", "2026-02-01"],
    ["2026-02-01 12:00", "2026-02-01T12:00:00"],
    ["2026-02-01 12:00:00+00", "2026-02-01T12:00:00Z"],
    ["2026-02-01 12:00:00.500-03:30", "2026-02-01T12:00:00.500-03:30"],
    ["2026-02-01T12:00:00,123456789012+0100", "2026-02-01T12:00:00.123456789012+01:00"],
    [" 2026-02-01t9:05:00z ", "2026-02-01T09:05:00Z"],
    ["2026-02-01 12:00:00 UTC", "2026-02-01T12:00:00Z"],
    ["2026-02-01 12:00:00 +0200", "2026-02-01T12:00:00+02:00"],
    ["20260201T120000Z", "2026-02-01T12:00:00Z"],
    ["2016-12-31T23:59:60Z", "2017-01-01T00:00:00Z"],
    ["0044-03-15 12:00:00+00:53:28 BC", "-0043-03-15T12:00:00+00:53:28"],
    ["12024-01-02 03:00:00", "+12024-01-02T03:00:00"],
  ])("reads %s", (text, iso) => {
    expect(readDateTime(text)?.toString()).toBe(iso);
    expect(readDateTime(iso)?.toString()).toBe(iso);
  });

  it.each([
    ...["", "2026", "2026-02", "20260201", "2026-02-01-12", "01.02.2026", "2026-02-01 12", "2026-02-01 12:00 CET"],
    ...["2026-02-29", "1900-02-29", "0000-00-00", "2026-13-01", "2026-02-01 24:00", "2026-02-01 12:00:60"],
    "2026-02-01 12:00+24:00",
  ])("rejects %j", (text) => {
    expect(readDateTime(text)).toBeUndefined();
  });

  it("has every day of a cycle of the calendar", () => {
    const differing = Array.from({ length: 146_097 }, (_, index) => index - 40_000).filter((days) => {
      const iso = new Date(days * 86_400_000).toISOString().slice(0, 10);
      return readDateTime(iso)?.days !== days || new DateTime(days, 0, "", undefined, false).toString() !== iso;
    });
    expect(differing).toEqual([]);
  });

  it("agrees with Date over the years 1 to 9999", () => {
    for (let ms = Date.parse("0001-01-01T00:00:00Z"); ms < Date.UTC(10_000, 0); ms += 39_999_999_937) {
      const iso = new Date(ms).toISOString();
      const time = readDateTime(iso);
      expect([time?.epochMilliseconds, time?.epochUnits(3), time?.toString()]).toEqual([ms, BigInt(ms), iso]);
    }
  });
});

describe("Unix times", () => {
  it.each([
    ["1767312000", "2026-01-02T00:00:00Z"],
    ["1767312000123", "2026-01-02T00:00:00.123Z"],
    ["1767312000123456", "2026-01-02T00:00:00.123456Z"],
    ["1767312000123456789", "2026-01-02T00:00:00.123456789Z"],
    ["1767312000.25", "2026-01-02T00:00:00.25Z"],
    ["1.767312e9", "2026-01-02T00:00:00Z"],
    ["-1.25", "1969-12-31T23:59:58.75Z"],
    ["5e-3", "1970-01-01T00:00:00.005Z"],
    ["20260102", "2026-01-02T00:00:00"],
    ["20260102030405", "2026-01-02T03:04:05"],
    ["20261302", undefined],
    ["202601020304", undefined],
    ["63072000000", undefined],
    ["63072000000000", undefined],
    ["-63072000000", undefined],
    ["-315619200000", "1960-01-01T00:00:00Z"],
    ["1e99", undefined],
    ["0x10", undefined],
    ["", undefined],
  ])("readAnyTime(%j) is %s", (text, iso) => {
    expect(readAnyTime(text)?.toString()).toBe(iso);
  });

  it("obeys a given unit", () => {
    expect(readUnixTime("1500", "ms")?.toString()).toBe("1970-01-01T00:00:01.500Z");
    expect(readUnixTime("1767312000123", "s")).toBeUndefined();
  });
});

it.each([
  ["500ms", 500],
  ["1.1s", 1100],
  ["15min", 900_000],
  ["1h30m", 5_400_000],
  ["1d 2h", 93_600_000],
  ["2 weeks", 1_209_600_000],
  ...["", "5", "h", "1M", "1y", "-1s", "1s!", "1constructor"].map((text): [string, undefined] => [text, undefined]),
])("readDuration(%j) is %s", (text, ms) => {
  expect(readDuration(text)).toBe(ms);
});

it.each([
  ["", ""],
  ["+/8=", "fbff"],
  ["-_8", "fbff"],
  ["+/9=", "fbff"],
  ["AAAA\n+/8=\n", "000000fbff"],
  ...["A", "+/8==", "AA=", "AA A=", "AA==AA==", "é"].map((text): [string, undefined] => [text, undefined]),
])("readBase64(%j) is %s", (text, hex) => {
  expect(readBase64(text)?.toString("hex")).toBe(hex);
});

it.each([
  ["Europe/Berlin", "2026-07-01 12:00", "+02:00"],
  ["Europe/Berlin", "2026-03-29 02:30", "+01:00"],
  ["Europe/Berlin", "2026-03-29 03:00", "+02:00"],
  ["Europe/Berlin", "2026-10-25 02:30", "+02:00"],
  ["Europe/Berlin", "2026-10-25 03:00", "+01:00"],
  ["America/New_York", "2026-03-08 02:30", "-05:00"],
  ["America/New_York", "2026-11-01 01:30", "-04:00"],
  ["Europe/Berlin", "1880-01-01 00:00", "+00:53:28"],
  ["+05:30", "2026-01-01 00:00", "+05:30"],
])("in %s, %s has the offset %s", (zone, text, offset) => {
  expect(readDateTime(text)!.inZone(TimeZone.find(zone)!).toString().slice(19)).toBe(offset);
});

describe("date formats", () => {
  it.each([
    ["%d/%b/%Y:%T %z", "12/Oct/2021:03:31:44 -0700", "2021-10-12T03:31:44-07:00"],
    ["dd/MMM/yyyy:HH:mm:ss Z", "12/oct/2021:03:31:44 +0000", "2021-10-12T03:31:44Z"],
    ["%a, %d %b %Y %T %Z", "Sun, 01 Feb 2026 12:00:00 GMT", "2026-02-01T12:00:00Z"],
    ["%c", "Sun Feb  1 12:00:00 2026", "2026-02-01T12:00:00"],
    ["%F %T%.f %Z", "2026-07-01 12:00:00.25 Europe/Berlin", "2026-07-01T12:00:00.25+02:00"],
    ["%F %T,%f", "2026-02-01 12:00:00,123", "2026-02-01T12:00:00.123"],
    ["yyyy-MM-dd'T'HH:mm:ss.SSSXXX", "2026-02-01T12:00:00.120+01:00", "2026-02-01T12:00:00.120+01:00"],
    ["M/D/YY h:mm A", "2/1/26 12:05 am", "2026-02-01T00:05:00"],
    ["MMMM D, YYYY", "September 3, 2026", "2026-09-03"],
    ["DD.MM.YYYY", "1.2.2026", "2026-02-01"],
    ["DD.MM.YYYY", "01.02.2026 2:30 PM", "2026-02-01T14:30:00"],
    ["YYYYMMDDHHmmss", "20260201123005", "2026-02-01T12:30:05"],
    ["%Y-%j", "2024-366", "2024-12-31"],
    ["%s", "1767312000", "2026-01-02T00:00:00Z"],
    ["%Y-%j", "2026-366", undefined],
    ["DD.MM.YYYY", "30.02.2026", undefined],
    ["DD.MM.YYYY", "01.02.26", undefined],
    ["DD.MM.YYYY", "01.02.2026 or so", undefined],
    ["DD.MM.YYYY HH:mm", "01.02.2026", undefined],
    ["YYYYMMDD", "2026021", undefined],
    ["%a %F", "Mon 2026-02-01", undefined],
    ["%F %T %Z", "2026-02-01 12:00:00 IST", undefined],
  ])("%s reads %s as %s", (format, text, iso) => {
    expect(compileDateReader(format).read(text)?.toString()).toBe(iso);
  });

  it.each([
    ["mm", "05"],
    ["HH MM/DD", "15 01/02"],
    ["HH:MM", "15:05"],
    ["yyyy-mm-dd hh mm", "2026-01-02 15 05"],
    ["MMM D [at] h:mm A", "Jan 2 at 3:05 PM"],
    ["%d %Q", "02 %Q"],
  ])("%s writes %s", (format, text) => {
    expect(compileDateWriter(format)(readDateTime("2026-01-02T15:05:07Z")!)).toBe(text);
  });

  it.each(["YYYY-DDD", "Do MMM", "today"])("%s cannot be written", (format) => {
    expect(() => compileDateWriter(format)).toThrow(/unknown letters/);
  });

  it.each([
    ["MM/YYYY", /lacks a day/],
    ["%F %I:%M", /no %p/],
    ["%F %Q", /%Q/],
    ["DD.MM.YYYY QQ", /QQ/],
    ["%Y-%M-%d", /lacks a month/],
    ["%F %d", /day twice/],
  ])("%s cannot be read", (format, reason) => {
    expect(() => compileDateReader(format)).toThrow(reason);
  });

  it.each([
    ...["%+", "%d/%b/%Y:%T%.f %z", "%A %e %B %Y, %r %9f %:z", "%Y%j%H%M%S%3f%z"],
    ...["DD.MM.YYYY HH:mm:ss.SSS Z", "ddd MMM D YYYY h:mm:ss.SSS a ZZ"],
  ])("%s reads what it writes", (format) => {
    const [reader, write] = [compileDateReader(format), compileDateWriter(format)];
    for (let step = 0; step < 500; step++) {
      const fraction = `${(step * 37) % 1000}`.padStart(3, "0");
      const time = new DateTime(step * 211 - 40_000, step * 7919, fraction, ((step % 49) - 24) * 1800);
      expect(reader.read(write(time))?.epochMilliseconds).toBe(time.epochMilliseconds);
    }
  });
});
