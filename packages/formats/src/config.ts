import { CODEC_NAMES } from "@mqb/codecs";
import * as z from "zod";
import { FORMAT_NAMES, type FormatName } from "./format.ts";
import { encodingOf } from "./text.ts";

export const MAX_FIELD_BYTES = 16 * 1024 * 1024;

const sourceText = (description: string, example: string) =>
  z
    .string()
    .min(1)
    .nullish()
    .meta({ description, examples: [example] });

/** The `csv` block of `file` and `object_store`. */
export const csvConfig = z
  .strictObject({
    separator: z
      .string()
      .nullish()
      .meta({
        description:
          "The character between fields. Write one ASCII character, a name (`tab`, `space`, `comma`, `semicolon`, `pipe`) or a hex byte. A source also accepts `auto`, which picks the one of comma, semicolon, tab and pipe that splits the first rows alike, and stops if two do. A source such as `orders.csv` uses `auto` unless you set another.",
        default: ",",
        examples: [";", "tab", "0x1f", "auto"],
      }),
    quote: z
      .string()
      .nullish()
      .meta({
        description:
          "The character that quotes a field. With `none`, quotes are ordinary data, and a target rejects a value that would need them.",
        default: '"',
        examples: ["'", "none"],
      }),
    escape: z
      .string()
      .nullish()
      .meta({
        description:
          "The character that escapes a quote inside a quoted field, as in MySQL exports. Doubled quotes are still recognized. Source only: a target always doubles quotes.",
        examples: ["\\"],
      }),
    header: z.boolean().nullish().meta({
      description:
        "Whether the first line has the column names. A source reads the names from it, and a target writes them. Unless you set this option, a source stops at a first line that looks like a record or lacks several names.",
      default: true,
    }),
    columns: z
      .array(z.string())
      .nullish()
      .meta({
        description:
          "The column names. A target writes exactly these columns, in this order. A source uses them instead of the names in the header, and needs them if there is no header. An empty list then means `column1`, `column2` and so on, which is the default for a path such as `orders.csv`.",
        examples: [["id", "name"]],
      }),
    null: z
      .string()
      .regex(/^[ -~]{0,16}$/, { error: "it must have at most 16 printable ASCII characters" })
      .nullish()
      .meta({
        description:
          'The text of a cell that means null. It counts only without quotes, so a target quotes a string with the same text. The default is an empty cell. In mq-bridge syntax there is no default: a source reads every cell as a string, and a target writes `null` for a null and an empty cell for a missing field. When this option is set, a source also keeps the quotes of a cell that continues after them, such as `"a"b`.',
        examples: ["", "\\N", "null"],
      }),
    backslash_null: z.boolean().nullish().meta({
      description:
        "Also read an unquoted `\\N` as null, as MySQL and ClickHouse export it. A target then quotes a string with that text. It is turned on automatically between CSV and a database, or if a step reads the CSV's fields, unless you set `csv.null` or use mq-bridge syntax.",
      default: false,
    }),
    null_values: sourceText(
      "Further cell values that a source reads as null, separated by commas. They count with or without quotes.",
      "NULL,NA,\\N",
    ),
    skip: z
      .union([z.int().min(0), z.literal("auto")], { error: "it must be a number of lines, or auto" })
      .nullish()
      .meta({
        description:
          "The number of lines that a source skips before the header. `auto`, the default for a path such as `orders.csv`, skips a title, and stops at a row of units or totals. In mq-bridge syntax, a title stops the route.",
        examples: [2, "auto"],
      }),
    empty_rows: z.enum(["keep", "skip"]).nullish().meta({
      description:
        "What a source does with a row that has only separators and spaces. `skip`, the default for a path such as `orders.csv`, logs their number. `keep` reads it like any other row.",
      default: "keep",
    }),
    trim: z.boolean().nullish().meta({
      description:
        "Make a source remove the spaces around column names, and ignore unnamed, empty columns at the end. If a space follows each separator of the header, it is skipped in the rows too. A path such as `orders.csv` turns it on.",
      default: false,
    }),
    decimal: z.enum([",", "."]).nullish().meta({
      description:
        "The decimal separator of the numbers that a source reads. With `,`, the cells `1234,56` and `1.234,56` both become `1234.56`. Without this option and `thousands`, the first rows decide for a target with types, and other targets get the cells as written.",
    }),
    thousands: z.enum([".", ",", "'", "space"]).nullish().meta({
      description: 'The thousands separator, which a source removes from numbers. `.` implies `decimal: ","`.',
    }),
    date_format: sourceText(
      "The format of the dates that a source converts to ISO 8601. With `DD.MM.YYYY`, `31.01.2026` becomes `2026-01-31`. A time of day may follow the date. It takes the formats of `parseDate`, such as `DD`, `MM`, `MMM` (Jan), `YYYY` and `YY` (1969 to 2068), or `%d`, `%m`, `%b`, `%Y` and `%y`. Without it, the first rows decide for a target with types.",
      "DD.MM.YYYY",
    ),
    epoch: z
      .record(z.string(), z.enum(["s", "ms", "us", "ns"]))
      .nullish()
      .meta({
        description:
          "The columns that contain Unix times, each with its unit. A source converts them to ISO 8601 in UTC.",
        examples: [{ created_at: "ms" }],
      }),
    text: sourceText(
      "The columns that a source must keep as strings, separated by commas, such as product codes that look like numbers. No target infers another type for them, and `decimal`, `thousands` and `date_format` do not change them.",
      "sku",
    ),
    encoding: z
      .string()
      .refine((label) => encodingOf(label) !== undefined, { error: "it is not an encoding that TextDecoder knows" })
      .nullish()
      .meta({
        description:
          "The character encoding of the file that a source reads, by any name that `TextDecoder` knows. Invalid bytes stop the route.",
        default: "utf-8",
        examples: ["windows-1252", "utf-16le", "shift_jis", "gbk"],
      }),
    bom: z.boolean().nullish().meta({
      description: "Make a target start each new file with a byte-order mark, which Excel needs to recognize UTF-8.",
      default: false,
    }),
    escape_formulas: z.boolean().nullish().meta({
      description:
        "Make a target put `'` before a cell that a spreadsheet would evaluate, such as `=SUM(A1)` or `+49 30 123`. Numbers do not change. The default is the value of `bom`.",
    }),
    nested: z.enum(["flatten", "json"]).nullish().meta({
      description:
        "How a target writes nested objects. `flatten` gives each nested field its own column, such as `address.city`. `json`, the default for a path such as `orders.csv`, writes the object as JSON text in one cell. In mq-bridge syntax, objects are flattened by default, unless their keys vary within the first batch. Arrays are always JSON text.",
    }),
    on_mismatch: z.enum(["warn", "fail"]).nullish().meta({
      description:
        "What a target does with a record whose fields differ from the columns. `warn` writes it without the extra fields, and logs that once. `fail` rejects it. By default, missing fields are written as null, and an extra field stops the route with an error; that record is not acknowledged, and will be delivered again. If you set `columns`, extra fields are always omitted.",
    }),
    on_ragged: z.enum(["warn", "fail"]).nullish().meta({
      description:
        "What a source does with a row that has too few or too many fields. `fail` stops the route with an error that gives the line and offset. `warn` pads or truncates the row, and logs that once.",
      default: "fail",
    }),
    max_field_bytes: z
      .int()
      .min(1)
      .max(1024 * 1024 * 1024)
      .default(MAX_FIELD_BYTES)
      .meta({
        description:
          "The maximum size of a field that a source reads. A larger one stops the route with an error that gives its line. The usual cause is a quote that is never closed.",
      }),
  })
  .meta({
    description: "Settings for CSV, such as the separator and the encoding. Other formats ignore them.",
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
      "How each message is stored in the file. `raw` (or `payload`) stores only the payload. `csv` and `parquet` store it as a row, and `json_array` as an item of one JSON array. `normal`, `json` and `text` (or `envelope`, `envelope_json` and `envelope_text`) also store the message's ID and metadata. For a path such as `orders.csv`, the extension chooses the format.",
    "x-mqb-value-hints": {
      ndjson: "for plain JSON lines write raw",
      jsonl: "for plain JSON lines write raw",
    },
  });

export const compressionConfig = z.enum(CODEC_NAMES).default("none").meta({
  description:
    "The compression codec of the file. A target compresses each batch separately, and `zcat`, `lz4 -d` or `zstdcat` can still read the whole file. With `format: parquet`, it is the codec of the columns.",
});

export const delimiterConfig = z
  .string()
  .nullish()
  .meta({
    description: "The text between records: a string of 1 to 16 bytes, or one byte written as `0xNN`.",
    default: "\n",
    examples: ["\r\n", "|", "0x00"],
  });

const middlewareOnly = (field: string) =>
  z
    .never({ error: `${field} belongs to the encryption middleware only; data at rest has no metadata of its own` })
    .optional()
    .meta({ description: "Not allowed here. It is an option of the `encryption` step only." });

/** The at-rest `encryption` block. */
export const encryptionConfig = z.strictObject({
  cipher: z
    .enum(["xchacha20poly1305", "aes256gcm"])
    .default("xchacha20poly1305")
    .meta({ description: "The encryption algorithm. Both also detect data that was tampered with." }),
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
