// What the fuzzer throws when a check fails.

export class Finding extends Error {
  /** `check` names the broken promise. Shrinking keeps only the steps that still break it. */
  constructor(check, message, options) {
    super(message, options)
    this.check = check
  }
}

export function demand(holds, check, describe) {
  if (!holds) throw new Finding(check, describe())
}
