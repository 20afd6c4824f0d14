import { CODEC_NAMES } from "@mqb/codecs";
import * as z from "zod";
import { FORMAT_NAMES, type FormatName } from "./format.ts";

export const MAX_FIELD_BYTES = 16 * 1024 * 1024;

/** Apart from UTF-8, only single-byte encodings: the parser relies on ASCII separators and on byte offsets. */
export const CSV_ENCODINGS = [
  "utf-8",
  "latin1",
  "iso-8859-1",
  "iso-8859-2",
  "iso-8859-15",
  "windows-1250",
  "windows-1251",
  "windows-1252",
] as const;

const sourceText = (description: string, example: string) =>
  z
    .string()
    .min(1)
    .nullish()
    .meta({ description: `Source: ${description}`, examples: [example] });

/** The `csv` block of `file` and `object_store`. */
export const csvConfig = z
  .strictObject({
    separator: z
      .string()
      .nullish()
      .meta({
        description:
          "Field separator: one ASCII character, a name (`tab`, `space`, `comma`, `semicolon`, `pipe`), a hex byte (`0x1f`), or on a source `auto`: the most frequent of `,` `;` tab `|` outside quotes in the first record.",
        default: ",",
        examples: [";", "tab", "0x1f", "auto"],
      }),
    quote: z
      .string()
      .nullish()
      .meta({
        description:
          "Quote character, or `none`: quotes are ordinary data, and a sink rejects values that need quoting.",
        default: '"',
        examples: ["'", "none"],
      }),
    escape: z
      .string()
      .nullish()
      .meta({
        description:
          "Source: the escape character inside quotes, as in MySQL exports. Doubled quotes are still recognized. Not allowed on a sink, which always doubles quotes.",
        examples: ["\\"],
      }),
    header: z.boolean().nullish().meta({
      description: "Whether the first record names the columns; on a sink, whether a header is written.",
      default: true,
    }),
    columns: z
      .array(z.string())
      .nullish()
      .meta({
        description:
          "Column names. Source: replaces the header's names; required without a header, where an empty list, the default of a path, means `column1`, `column2` and so on. Sink: exactly these columns, in this order.",
        examples: [["id", "name"]],
      }),
    null: z
      .string()
      .regex(/^[ -~]{0,16}$/, { error: "it must have at most 16 printable ASCII characters" })
      .nullish()
      .meta({
        description:
          "The unquoted cell that represents null; a string with the same text is quoted. Unless it is set, a sink writes `null` for a null and an empty cell for a missing field; `mqb copy` and short routes set an empty string. A source reads every cell as a string unless this is set, for example to an empty string; then it also keeps the quotes of a cell that continues after them.",
        examples: ["", "\\N", "null"],
      }),
    backslash_null: z.boolean().nullish().meta({
      description:
        "An unquoted `\\N`, as MySQL and ClickHouse export it, is null too; a sink quotes a string with that text. On in a copy to or from a database, or with a step that reads fields, unless `csv.null` is set.",
      default: false,
    }),
    null_values: sourceText("further cells that represent null, quoted or not, separated by commas.", "NULL,NA,\\N"),
    skip: z.int().min(0).nullish().meta({ description: "Source: the number of lines to skip before the header." }),
    decimal: z.enum([",", "."]).nullish().meta({
      description: "Source: the decimal separator. With `,`, cells such as `1234,56` and `1.234,56` become `1234.56`.",
      default: ".",
    }),
    thousands: z.enum([".", ",", "'", "space"]).nullish().meta({
      description: 'Source: the thousands separator, which is removed from numbers. `.` implies `decimal: ","`.',
    }),
    date_format: sourceText(
      "cells with such a date, and optionally a time of day, become ISO 8601. It consists of `DD`, `MM`, `MMM` (Jan), `YYYY` and `YY` (1969 to 2068), or `%d`, `%m`, `%b`, `%Y` and `%y`.",
      "DD.MM.YYYY",
    ),
    epoch: z
      .record(z.string(), z.enum(["s", "ms", "us"]))
      .nullish()
      .meta({
        description: "Source: the columns with Unix times, and their units. They become ISO 8601 in UTC.",
        examples: [{ created_at: "ms" }],
      }),
    text: sourceText(
      "the columns that are strings, separated by commas. No target infers another type for them, and `decimal`, `thousands` and `date_format` leave them as written.",
      "sku",
    ),
    encoding: z.enum(CSV_ENCODINGS).nullish().meta({
      description:
        "Source: the character encoding. With `utf-8`, invalid bytes fail the route. If unset, the file is read as UTF-8 and invalid bytes become U+FFFD, with a warning that names the line.",
    }),
    bom: z.boolean().nullish().meta({
      description: "Sink: start a new file with a byte-order mark, which Excel needs to recognize UTF-8.",
      default: false,
    }),
    nested: z.enum(["flatten", "json"]).nullish().meta({
      description:
        "Sink: a nested object becomes one `parent.child` column per leaf, or JSON text in one cell. If unset, objects are flattened unless their keys vary within the first batch. Arrays are always JSON text.",
    }),
    on_mismatch: z.enum(["warn", "fail"]).nullish().meta({
      description:
        "Sink: what happens to a record whose keys differ from the columns. `warn` omits extra fields, and logs and counts the record; `fail` rejects it. If unset, missing fields are null, and a field without a column stops the output, so that the record stays at the source.",
    }),
    on_ragged: z.enum(["warn", "fail"]).nullish().meta({
      description:
        "Source: a row with too few or too many fields is padded or truncated, logged and counted, or fails the route with its line and offset.",
      default: "warn",
    }),
    max_field_bytes: z
      .int()
      .min(1)
      .max(1024 * 1024 * 1024)
      .default(MAX_FIELD_BYTES)
      .meta({
        description:
          "Source: a longer field (most likely a quote that is never closed) fails the route with its line number.",
      }),
  })
  .meta({
    description: "The CSV dialect; used with `format: csv` only.",
  });

export type CsvConfig = z.input<typeof csvConfig>;

/** The `format` field. The caller handles `parquet`, which is not a stream of records. */
export const formatConfig = z
  .enum([...FORMAT_NAMES, "parquet"] as unknown as [FormatName, ...(FormatName | "parquet")[]], {
    error: `it must be one of ${FORMAT_NAMES.slice(0, 6).join(", ")}, parquet`,
  })
  .default("normal")
  .meta({
    description:
      "The record format. `normal`, `json` and `text` store the ID and metadata with the payload (aliases `envelope`, `envelope_json`, `envelope_text`), `raw` is the payload alone (alias `payload`), `csv` and `parquet` a row, and `json_array` an item of a JSON array.",
    "x-mqb-value-hints": {
      ndjson: "for plain JSON lines write raw",
      jsonl: "for plain JSON lines write raw",
    },
  });

export const compressionConfig = z.enum(CODEC_NAMES).default("none").meta({
  description:
    "The compression codec of the file. A sink writes one member per batch; the file stays readable with `zcat`, `lz4 -d`, `zstdcat`. With `format: parquet`, the codec of the columns.",
});

export const delimiterConfig = z
  .string()
  .nullish()
  .meta({
    description: "The record delimiter: a string of 1 to 16 bytes, or one byte as `0xNN`.",
    default: "\n",
    examples: ["\r\n", "|", "0x00"],
  });

const middlewareOnly = (field: string) =>
  z
    .never({ error: `${field} belongs to the encryption middleware only; data at rest has no metadata of its own` })
    .optional()
    .meta({ description: "Not allowed here; applies only to the encryption middleware." });

/** The at-rest `encryption` block. */
export const encryptionConfig = z.strictObject({
  cipher: z.enum(["xchacha20poly1305", "aes256gcm"]).default("xchacha20poly1305").meta({ description: "AEAD cipher." }),
  key_id: z.string().default("default").meta({
    description: "The key ID. It is stored unencrypted with the data so that readers can select the key.",
  }),
  key: z.string().meta({
    description: "A 32-byte key in base64, or a reference to one: `${env:NAME}` or `${file:path}`.",
    secret: true,
    "x-mqb-template": true,
  }),
  decrypt_keys: z.record(z.string(), z.string()).nullish().meta({
    description: "Previous keys by ID, in the same form as `key`. Used only for decryption.",
    secret: true,
    "x-mqb-template": true,
  }),
  authenticate_metadata: middlewareOnly("authenticate_metadata"),
  on_error: middlewareOnly("on_error"),
});
