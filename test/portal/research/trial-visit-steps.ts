// A site's physician in the portal: she invites a patient, enters forms and corrects one.
import { checkScreen, goTo, see } from '../../helpers/clients/browser.ts'

const press = (page, name) => page.getByRole('button', { name }).click()
const fill = (page, label, value) => page.getByLabel(label).fill(value)

/** `doctor` is signed in at a site of the trial with this `title`. */
export async function inviteSteps(t, doctor, title) {
  await goTo(doctor, '/more')
  await doctor.getByRole('link', { name: 'Trials' }).first().click()
  await press(doctor, title)
  await see(doctor, 'Nobody takes part here yet')
  await fill(doctor, 'Record number', 'MRN-0000')
  await press(doctor, 'Invite')
  await see(doctor, 'No single patient with a portal account has this record number')
  await fill(doctor, 'Record number', 'MRN-1002')
  await press(doctor, 'Invite')
  await see(doctor, 'MRN-1002 is invited')
  await see(doctor, 'Invitations with no answer yet: 1')
  await checkScreen(t, doctor, 'trial-site')
  await press(doctor, 'Open their forms')
  await see(doctor, 'This patient has not agreed to take part')
}

/** Goes on once Ana has agreed. `site` runs the command line as the same physician. */
export async function formSteps(t, doctor, site, day) {
  await press(doctor, 'Back')
  await press(doctor, 'Ana Silva')
  await press(doctor, 'Visit in week 8')
  await fill(doctor, 'Sleep a night (hours)', '65')
  await fill(doctor, 'Daytime sleepiness (points)', '2.5')
  await press(doctor, 'Save the form')
  await see(doctor, 'Nothing was saved')
  for (const fault of ['Give the day', 'out of range. From 0 to 24', 'Type a whole number'])
    await see(doctor, fault)
  await checkScreen(t, doctor, 'trial-form')
  await fill(doctor, 'Day of the visit', day)
  await fill(doctor, 'Sleep a night', '6,5')
  await fill(doctor, 'Daytime sleepiness', '12')
  await fill(doctor, 'Notes', 'Slept <b>well</b>')
  await press(doctor, 'Save the form')
  await see(doctor, '“Visit in week 8” is saved')

  await press(doctor, 'Visit in week 8')
  await see(doctor, 'These are the stored values')
  const shown = await doctor
    .locator('form input')
    .evaluateAll((all) => all.map(({ value }) => value))
  t.strictSame(shown, [day, '6.5', '12', 'Slept <b>well</b>', ''])
  await site(`entry SLEEP-2 ana week-8 sleepiness=11 --visit ${day} --reason recounted`)
  const correct = async () => {
    await fill(doctor, 'Sleep a night', '7.5')
    await press(doctor, 'Save the correction')
    await see(doctor, 'Say why you are correcting this form')
    await fill(doctor, 'Reason for the correction', 'typing error')
  }
  await correct()
  await press(doctor, 'Save the correction')
  await see(doctor, 'has changed since you opened it')
  await press(doctor, 'Back')
  await press(doctor, 'Visit in week 8')
  await correct()
  await doctor.getByText('Nothing was saved').waitFor({ state: 'detached' })
  await checkScreen(t, doctor, 'trial-correction')
  await press(doctor, 'Save the correction')
  await see(doctor, 'The correction of “Visit in week 8” is saved')

  await press(doctor, 'Enter a form that is not listed')
  await fill(doctor, 'Name of the form', 'Call-1')
  await fill(doctor, 'Day of the visit', day)
  await fill(doctor, 'Name of a new field', 'lamp')
  await press(doctor, 'Add the field')
  await fill(doctor, 'lamp', 'works')
  await checkScreen(t, doctor, 'trial-own-form')
  await press(doctor, 'Save the form')
  await see(doctor, '“call-1” is saved')
  await checkScreen(t, doctor, 'trial-participant')
}
