/** What every reader of an attachment returns. */

export interface DecodedText {
  readonly text: string
  /** False if the text may hide content: it is still searched, but also counts as unreadable. */
  readonly complete: boolean
}
