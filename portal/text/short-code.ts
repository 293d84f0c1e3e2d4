/** The code that a new device shows, and that an approver types. */
export const text = {
  label: 'Code from their phone',
  hint: 'Six groups of four digits. Take it only from the person, never from a message.',
  incomplete: 'The code has 24 digits. Check that none is missing.',
  differs:
    'That code does not match. Ask for this hospital’s code again. If it still differs, somebody else made this request: do not approve it.',
}
