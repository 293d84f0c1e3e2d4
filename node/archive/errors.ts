/** Codes of archives: what each means and what to do next. */
export const ARCHIVE_ERRORS = {
  ARCHIVE_UNREADABLE: 'The file cannot be read. Check the path and its permissions; the details give the path and the system error.',
  ARCHIVE_INVALID: 'The archive breaks the rule named in the details. Do not trust it; export it again from a member\'s node.',
  ARCHIVE_VERSION_UNSUPPORTED: 'This version of Stele cannot read the archive\'s format. Use the version that wrote it.',
  ARCHIVE_WRONG_CHAIN: 'The archive belongs to another chain. Check which genesis file was given.',
  ARCHIVE_UNFINISHED: 'The archive is incomplete or damaged from the height in the details. Copy it again, or repeat the export command to resume it.',
  ARCHIVE_RANGE_INVALID: 'This folder does not hold final blocks for the whole range. Choose heights within the range in the details.',
  ARCHIVE_EXISTS: 'The file already exists. Choose another name, or delete the file.',
} as const

export type ArchiveErrorCode = keyof typeof ARCHIVE_ERRORS
