/** The language switch. */
export const text = {
  title: 'Language',
  lead: 'This device remembers your choice. After a change, you unlock your account again.',
  englishOnly: 'The screens for staff are only in English',
}
