/** Default topic capacity, in batches. */
export const DEFAULT_CAPACITY = 100;
