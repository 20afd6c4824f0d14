/**
 * Returns a zone's UTC offset at an instant, in milliseconds.
 * @throws A RangeError for an unknown zone.
 */
export function offsetAt(epoch: number, zone: string): number {
  if (zone === UTC || !Number.isFinite(epoch)) return 0;
  const fields = new Map(
    formatter(zone)
      .formatToParts(epoch)
      .map(({ type, value }) => [type, Number(value)]),
  );
  const at = (name: Intl.DateTimeFormatPartTypes): number => fields.get(name) ?? 0;
  const wall = Date.UTC(at("year"), at("month") - 1, at("day"), at("hour"), at("minute"), at("second"));
  return wall - Math.floor(epoch / 1000) * 1000;
}

/** Converts a wall-clock time in a zone to Unix milliseconds. */
export function epochOf(wall: number, zone: string): number {
  const first = wall - offsetAt(wall, zone);
  return wall - offsetAt(first, zone);
}

/** The name that mq-bridge uses for UTC. */
export const UTC = "Etc/UTC";

function formatter(timeZone: string): Intl.DateTimeFormat {
  return new Intl.DateTimeFormat("en-GB", {
    timeZone,
    hourCycle: "h23",
    year: "numeric",
    month: "numeric",
    day: "numeric",
    hour: "numeric",
    minute: "numeric",
    second: "numeric",
  });
}
