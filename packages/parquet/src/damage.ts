/** A defect of a file that is read. Unlike the errors of the library, its message is shown. */
export class Damage extends Error {}
