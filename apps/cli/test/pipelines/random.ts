import { integer, type Random } from "@mqb/testkit";

/** A random subset in random order. */
export function randomSubset<T>(random: Random, from: readonly T[], maxCount: number): T[] {
  const left = [...from];
  const chosen: T[] = [];
  for (let n = Math.min(maxCount, integer(random, 0, left.length)); n > 0; n--) {
    chosen.push(...left.splice(Math.floor(random() * left.length), 1));
  }
  return chosen;
}
