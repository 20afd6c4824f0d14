// Preloaded into mqb. Each SIGUSR2 moves `Date` further, alternately forward and backward. Timers and monotonic clocks
// are unaffected, as when the system time is changed.
const RealDate = Date;
let offset = 0;
let jumps = 0;

class JumpingDate extends RealDate {
  /** @param {unknown[]} args */
  constructor(...args) {
    if (args.length === 0) super(RealDate.now() + offset);
    else super(.../** @type {[number]} */ (args));
  }

  /** @override */
  static now() {
    return RealDate.now() + offset;
  }
}

globalThis.Date = /** @type {DateConstructor} */ (/** @type {unknown} */ (JumpingDate));
process.on("SIGUSR2", () => {
  jumps += 1;
  const hours = Math.min(jumps, 48) * (jumps % 2 === 0 ? -1 : 1);
  offset = hours * 3_600_000;
});
