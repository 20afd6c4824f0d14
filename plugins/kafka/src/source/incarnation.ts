/** Distinguishes a topic from earlier and later ones with the same name. */
export interface Incarnation {
  readonly clusterId: string;
  readonly topicId: string;
}

/**
 * The metadata of a committed offset. Kafka deletes the offsets of a deleted topic, but commits name their topic, so a late
 * one is stored for the recreated topic. The tag lets the next reader recognize it.
 */
export function offsetTag(incarnation: Incarnation | undefined): string | undefined {
  return incarnation && `${tagPrefix(incarnation)}${incarnation.topicId}`;
}

/** Whether an offset was committed for an earlier topic. A tag of another cluster was copied with a translated offset. */
export function isStaleTag(tag: string | undefined, current: Incarnation | undefined): boolean {
  return current !== undefined && tag?.startsWith(tagPrefix(current)) === true && tag !== offsetTag(current);
}

function tagPrefix({ clusterId }: Incarnation): string {
  return `mqb:${clusterId}/`;
}
