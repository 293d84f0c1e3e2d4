/** The words with which a clinician launches and approves an application. */
export const text = {
  apps: 'Apps',
  noApps: 'Your institution has registered no app that opens from a chart.',
  opened: 'The app opens in a new tab. If it does not, allow pop-ups for this site.',
  choose: 'Choose the patient',
  chooseLead: 'For a patient who is not listed, open the app from their chart.',
  chooseFirst: 'Choose a patient first.',
  onlyAt: (place: string): string =>
    `Only the records at ${place}. For all hospitals, open the app from the chart.`,
  another: 'Choose another patient',
  launched: 'It opens with the patient whose chart you came from.',
  onePatient: 'It can read only this patient’s records.',
  allPatients: 'It can read the records of every patient whom you may read.',
  writesHint: (place: string): string =>
    `It writes under your name, only at ${place}, for any patient whom it can read, and without asking you again. It can change or withdraw only what it added for you. Untick what it should not do.`,
  underYourName: (place: string): string =>
    `For 12 hours, the gateway of ${place} decrypts records for this app. Patients see your name and the app’s. The gateway uses an account that is linked to yours, which you can withdraw under Account.`,
}
