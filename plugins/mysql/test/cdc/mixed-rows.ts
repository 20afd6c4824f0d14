const JSONS = [
  "NULL",
  "'null'",
  `'"é 🚀 \\\\" \\\\\\\\ \\\\n \\\\u0000 /"'`,
  `'{"b": [true, false, null, {}, []], "": {"a\\\\"é": "x"}}'`,
  "'[-32768, 32767, -2147483648, 2147483647, -9223372036854775808, 9007199254740993, 18446744073709551615]'",
  "JSON_ARRAY(CAST(65535 AS UNSIGNED), CAST(4294967295 AS UNSIGNED), 1.50, -0.001, 12345678901234567890.0123456789)",
  "'[0.0, -0.0, 1.0, 0.1, 1e14, 1e15, 1234567890123456.7, -1.5e300, 1e-7, -1.2345678901234567e-15, 1e-16, 5e-324]'",
  "JSON_ARRAY(DATE '2024-02-29', TIME '-03:04:05.5', CAST('838:59:59' AS TIME), TIMESTAMP '9999-12-31 23:59:59.000001')",
  "JSON_ARRAY(x'61', CAST(REPEAT('x', 57) AS BINARY), CAST(REPEAT('x', 130) AS BINARY))",
  "JSON_QUOTE(REPEAT(CHAR(1 USING utf8mb4), 200))",
  // Beyond 64 KiB offsets have four bytes.
  "JSON_OBJECT('a', JSON_ARRAY(REPEAT('x', 65536), -1, -70000, CAST(4294967295 AS UNSIGNED), true, 0.5), 'b', 70000)",
];

/**
 * Columns that MySQL and MariaDB log differently: JSON, signedness and character sets. `streams/mysql.bin` is their
 * log.
 */
export const MIXED_ROWS: string = `
  CREATE TABLE t (id INT PRIMARY KEY, y YEAR, a INT, b INT UNSIGNED, j JSON, g POINT, l TEXT CHARSET latin1, x BLOB);
  INSERT INTO t VALUES ${JSONS.map((json, id) => `(${id}, 2024, -1, 4294967295, ${json}, NULL, 'é', 'é')`).join(", ")}`;
