/** What anybody but a clinician reads after opening a hospital's link to a chart. */
export const text = {
  title: 'This link is for clinicians',
  why: 'It opens a patient’s chart for the people who treat them. Your account cannot use it, so nobody was looked up.',
  start: 'Go to the start',
}
