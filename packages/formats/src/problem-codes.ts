/** Descriptions of this package's problem codes, for the reference documentation. */
export const problemCodes = {
  MQB_FORMATS_CSV: "a `csv` block has an invalid separator, quote, escape or column list",
};
