- what: "separator: auto on a sink"
  yaml: "{output: {file: {path: f.csv, format: csv, csv: {separator: auto}}}}"
  error: ["csv.separator", "auto", "source"]
- what: "separator of two characters"
  yaml: '{input: {file: {path: f.csv, format: csv, csv: {separator: "::"}}}}'
  error: ["csv.separator", "::"]
- what: "separator that is not a valid hex byte"
  yaml: '{input: {file: {path: f.csv, format: csv, csv: {separator: "0xzz"}}}}'
  error: ["csv.separator", "0xzz"]
- what: "separator that is a line break or not ASCII"
  yaml: '{input: {file: {path: f.csv, format: csv, csv: {separator: "\n"}}}}'
  error: ["csv.separator"]
- what: "quote of two characters"
  yaml: '{input: {file: {path: f.csv, format: csv, csv: {quote: "<>"}}}}'
  error: ["csv.quote", "<>"]
- what: "separator equal to quote"
  yaml: '{input: {file: {path: f.csv, format: csv, csv: {separator: "''", quote: "''"}}}}'
  error: ["separator", "quote"]
- what: "source with header: false and no columns"
  yaml: "{input: {file: {path: f.csv, format: csv, csv: {header: false}}}}"
  error: ["columns", "header"]
- what: "columns with a name twice"
  yaml: "{input: {file: {path: f.csv, format: csv, csv: {columns: [id, id]}}}}"
  error: ["csv.columns", "id"]
- what: "delimiter that contains the separator"
  yaml: '{input: {file: {path: f.csv, format: csv, delimiter: ";", csv: {separator: ";"}}}}'
  error: ["delimiter", "csv.separator"]
- what: "delimiter that contains the quote character"
  yaml: '{input: {file: {path: f.csv, format: csv, delimiter: "''", csv: {quote: "''"}}}}'
  error: ["delimiter", "csv.quote"]
- what: "on_mismatch: fail on a source"
  yaml: "{input: {file: {path: f.csv, format: csv, csv: {on_mismatch: fail}}}}"
  error: ["csv.on_mismatch", "sink"]
- what: "nested outside its values"
  yaml: "{output: {file: {path: f.csv, format: csv, csv: {nested: drop}}}}"
  error: ["csv.nested", "flatten", "json"]
- what: "on_mismatch outside its values"
  yaml: "{output: {file: {path: f.csv, format: csv, csv: {on_mismatch: skip}}}}"
  error: ["csv.on_mismatch", "warn", "fail"]
- what: "csv block with another format"
  yaml: '{output: {file: {path: f, format: raw, csv: {separator: ";"}}}}'
  warning: ["csv", "format"]
- what: "format: csv with name_by: source_position on file"
  yaml: '{input: {kafka: {topic: a, url: "localhost:9092"}}, output: {file: {path: dir, format: csv, name_by: source_position}}}'
  error: ["format: csv", "name_by: source_position"]
- what: "the same on object_store"
  yaml: '{input: {kafka: {topic: a, url: "localhost:9092"}}, output: {object_store: {url: "s3://b/p", format: csv, name_by: source_position}}}'
  error: ["format: csv", "name_by: source_position"]
