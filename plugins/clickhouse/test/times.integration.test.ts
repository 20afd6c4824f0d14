import { expect, it } from "vitest";
import { createTable, openOutput, sql, URL_MAIN } from "./servers.ts";

/** For each type: values that are stored, with their UTC form if it differs, and values that are rejected. */
const LIMITS: [type: string, stored: (string | [string, string])[], rejected: string[]][] = [
  [
    "Date",
    ["1970-01-01", "2149-06-06", ["2024-1-2", "2024-01-02"]],
    ["1969-12-31", "2149-06-07", "2024-01-02 03:04:05", "2023-02-29"],
  ],
  [
    "Date32",
    ["0000-01-01", "9999-12-31", ["0001-01-01 BC", "0000-01-01"]],
    ["10000-01-01", "0002-01-01 BC", "infinity"],
  ],
  [
    "DateTime('UTC')",
    [
      "1970-01-01T00:00:00Z",
      ["2106-02-07 06:28:15", "2106-02-07T06:28:15Z"],
      ["1969-12-31T23:30:00-01:00", "1970-01-01T00:30:00Z"],
    ],
    ["1969-12-31 23:59:59", "2106-02-07 06:28:16", "2106-02-07 06:28:15-01", "1970-01-01T00:30:00+01:00"],
  ],
  [
    "DateTime('Asia/Tokyo')",
    [
      ["2106-02-07 15:28:15", "2106-02-07T06:28:15Z"],
      ["1970-01-01 09:00:00", "1970-01-01T00:00:00Z"],
    ],
    ["2106-02-07 15:28:16", "1970-01-01 08:59:59"],
  ],
  [
    "DateTime('Europe/Berlin')",
    [
      ["2024-03-31 03:00:00", "2024-03-31T01:00:00Z"],
      ["2024-7-1 2:00", "2024-07-01T00:00:00Z"],
      ["2024-07-01 02:00:00 UTC", "2024-07-01T02:00:00Z"],
      ["2024-07-01 02:00:00+00", "2024-07-01T02:00:00Z"],
      ["2024-07-01 02:00:00+00:53:28", "2024-07-01T01:06:32Z"],
      ["20240701T020000Z", "2024-07-01T02:00:00Z"],
      ["2024-03-31 01:59:59", "2024-03-31T00:59:59Z"],
    ],
    ["2024-03-31 02:30:00", "2024-3-31 2:30"],
  ],
  [
    "DateTime64(3, 'UTC')",
    ["0001-01-01T00:00:00.000Z", "1969-12-31T23:59:59.500Z", "9999-12-31T23:59:59.999Z"],
    ["0000-06-01 00:00:00", "9999-12-31T23:00:00-05:00", "2024-01-02 03:04:05.0001"],
  ],
  ["DateTime64(0, 'America/New_York')", ["9999-12-31T23:59:59Z"], ["9999-12-31 23:59:59"]],
  ["DateTime64(8, 'UTC')", ["4892-10-07T21:52:48.54775807Z"], ["4892-10-07T21:52:48.54775808Z"]],
  [
    "DateTime64(9, 'UTC')",
    ["1677-09-21T00:12:44.000000000Z", "2262-04-11T23:47:16.854775807Z"],
    ["1677-09-21T00:12:43Z", "2262-04-11T23:47:16.854775808Z"],
  ],
  ["Time64(3)", ["-999:59:59.999", "12:00:00.500"], ["12:00:00.5555", "1000:00:00", "12:00"]],
];

it("stores a time at the limit of its type exactly, and rejects one beyond it", async () => {
  const table = await createTable(`n UInt8, ${LIMITS.map(([type], i) => `c${i} Nullable(${type})`).join()}`);
  // The server must not be the one that rejects them.
  const send = await openOutput({ table, url: `${URL_MAIN}?date_time_overflow_behavior=saturate` });
  const cases = LIMITS.flatMap(([, stored, rejected], i) => [
    ...stored.map((one) => ({ i, value: [one].flat()[0], expected: [one].flat().at(-1) })),
    ...rejected.map((value) => ({ i, value, expected: undefined })),
  ]);
  const results = await send(...cases.map(({ i, value }, n) => JSON.stringify({ n, [`c${i}`]: value })));
  const rows = (await sql(`SELECT * FROM ${table} SETTINGS date_time_output_format = 'iso'`)).map((row) =>
    row.split("\t"),
  );
  const actual = cases.map(({ i, value }, n) => ({
    i,
    value,
    expected: /^permanent: .*does not fit/.test(results[n]!)
      ? undefined
      : (rows.find(([id]) => id === `${n}`)?.[i + 1] ?? results[n]),
  }));
  expect(actual).toEqual(cases);
});
