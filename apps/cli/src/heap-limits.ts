// V8's defaults suit a machine's whole memory, so most of the memory of a long copy would be garbage.

/** Both halves of the young generation. Larger ones hardly reduce the time spent in garbage collection. */
const YOUNG_GENERATION_BYTES = 24 * 1024 * 1024;
const CHECK_INTERVAL_MS = 250;

/** Makes V8 collect garbage earlier, unless the user has set the corresponding flags. */
export function limitHeapGrowth(): void {
  const v8 = process.getBuiltinModule("node:v8");
  const userFlags = [...process.execArgv, process.env["NODE_OPTIONS"]].join(" ");

  // By default, garbage may grow to three times the live heap.
  if (!/--heap.growing.percent/.test(userFlags)) v8.setFlagsFromString("--heap-growing-percent=100");
  if (/semi.space/.test(userFlags)) return;

  // The maximum size is fixed once V8 runs. V8 shrinks the young generation while idle, and it must then grow again.
  let wasLarge = false;
  setInterval(() => {
    const young = v8.getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space");
    const isLarge = young !== undefined && young.space_size >= YOUNG_GENERATION_BYTES;
    if (isLarge !== wasLarge) v8.setFlagsFromString(`--semi-space-growth-factor=${isLarge ? 1 : 2}`);
    wasLarge = isLarge;
  }, CHECK_INTERVAL_MS).unref();
}
