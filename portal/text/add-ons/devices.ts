/** The words of the device screens. */

const readings = (count: number): string =>
  `${count.toLocaleString('en-GB')} ${count === 1 ? 'reading' : 'readings'}`

/** The name and the unit of each measure. */
export const measures = {
  'heart-rate': ['Heart rate', 'beats a minute'],
  'resting-heart-rate': ['Resting heart rate', 'beats a minute'],
  'heart-rate-variability': ['Heart rate variability', 'ms'],
  'respiratory-rate': ['Breathing', 'breaths a minute'],
  'oxygen-saturation': ['Blood oxygen', '%'],
  'systolic-pressure': ['Blood pressure (top number)', 'mmHg'],
  'diastolic-pressure': ['Blood pressure (bottom number)', 'mmHg'],
  'body-temperature': ['Temperature', '°C'],
  'body-mass': ['Weight', 'kg'],
  'body-height': ['Height', 'cm'],
  'body-mass-index': ['Body mass index', 'kg/m²'],
  'body-fat': ['Body fat', '%'],
  'blood-glucose': ['Blood sugar', 'mg/dL'],
  'interstitial-glucose': ['Sugar (skin sensor)', 'mg/dL'],
  steps: ['Steps', 'steps'],
  distance: ['Distance on foot', 'metres'],
  energy: ['Energy used', 'kcal'],
  'active-energy': ['Energy used by moving', 'kcal'],
  'sleep-duration': ['Time asleep', 'minutes'],
  'time-in-bed': ['Time in bed', 'minutes'],
} satisfies Record<string, [string, string]>

export const text = {
  title: 'Devices',
  lead: 'Add the readings of a watch, scale or other device to your record.',
  hospital: 'Hospital',
  yours: 'Your devices',
  none: 'You have no devices yet',
  noneHint: 'A device can only add readings after you add it here.',
  states: { active: 'On', stopped: 'Stopped', stolen: 'Stolen' },
  noData: 'No readings yet',
  lastData: (when: string): string => `Last heard from: ${when}`,
  stolenSince: (when: string): string => `Missing since: ${when}`,
  waiting: (count: number): string =>
    `Your hospital has ${readings(count)} that it will add to your record within 12 hours.`,
  flush: 'Add them now',
  flushed: 'Done. The readings are in your record.',
  stop: 'Stop',
  stopNamed: (name: string): string => `Stop ${name}`,
  stopped: (name: string): string => `Done. ${name} can no longer add readings.`,
  start: 'Start again',
  startNamed: (name: string): string => `Start again: ${name}`,
  started: (name: string): string => `Done. ${name} can now add readings.`,

  add: {
    title: 'Add a device',
    lead: 'The device may then add readings to your record. It cannot read your record. You can stop it at any time.',
    label: 'What do you call it?',
    labelHint: 'For example: My watch',
    key: 'Device code',
    keyHint: 'Copy it from the app of your device, and paste it here.',
    badKey: 'This is not a device code. It has 64 letters and numbers. Copy all of it.',
    taken: 'Someone else has added this device. Reset it to get a new code.',
    stolen: 'You reported this device stolen. Reset it to get a new code.',
    tooMany: 'You cannot add any more devices.',
    submit: 'Add this device',
  },

  stolen: {
    open: 'Lost or stolen',
    openNamed: (name: string): string => `Lost or stolen: ${name}`,
    title: (name: string): string => `Report ${name} as lost or stolen?`,
    lead: 'It will not be able to add readings again. You cannot undo this.',
    since: 'What was the last day you had it?',
    sinceHint: 'We will mark all it sent from that day on, and leave it out of your charts.',
    badDay: 'Choose today or an earlier day.',
    submit: 'Report it',
    done: (name: string): string => `Done. ${name} is blocked, and its later readings are marked.`,
  },

  charts: {
    title: 'Your readings',
    period: 'Show',
    periods: [
      { value: 7, label: 'The latest week of readings' },
      { value: 30, label: 'The latest month of readings' },
      { value: 365, label: 'The latest year of readings' },
    ],
    none: 'There are no readings in your record yet.',
    tooMany: 'There are too many readings to show. Choose a shorter time.',
    daily: (unit: string): string => `Total for each day, in ${unit}`,
    single: (unit: string): string => `In ${unit}`,
    apart: 'Each line is from its own device or app. We do not add them up.',
    suspect: (count: number): string => `We left out ${readings(count)} from a stolen device.`,
    otherDevice: 'A device',
    numbered: (name: string, number: number): string => `${name} (${number})`,
    reason: 'To see the readings of my devices',
  },

  rules: {
    title: 'Alerts',
    lead: 'Tell someone who cares for you when a reading is too high or too low.',
    warning: 'They may not see an alert at once. If you feel very ill, call for help.',
    noCarers: 'To set an alert, first share your device readings with a doctor or nurse.',
    open: 'Add an alert',
    measure: 'Which reading?',
    side: 'Send an alert when it is',
    above: 'Higher than',
    below: 'Lower than',
    value: (unit: string): string => `This number (${unit})`,
    badValue: (min: string, max: string): string => `Enter a number from ${min} to ${max}.`,
    carer: 'Who should we tell?',
    someone: 'Someone you share with',
    submit: 'Save the alert',
    saved: 'Done. The alert is on.',
    tells: (name: string): string => `We tell ${name}.`,
    noConsent: (name: string): string => `${name} is not told, as you no longer share with them.`,
    remove: 'Remove',
    removeNamed: (rule: string): string => `Remove: ${rule}`,
    removed: 'Done. The alert is off.',
    limit: (isAbove: boolean, value: string): string => `${isAbove ? 'above' : 'below'} ${value}`,
  },

  alerts: {
    title: 'Device alerts',
    lead: 'Alerts of the last 30 days from patients who named you. New ones appear while this page is open.',
    nobody: 'No patient sends you alerts',
    nobodyHint: 'A patient who shares device data with you can name you under Devices.',
    none: 'No alerts.',
    unnamed: 'A patient who gave no name',
    unreachable: (names: string): string => `Alerts from ${names} are missing: no answer.`,
    ended: 'This patient no longer shares device data with you.',
    suspect: 'Device reported stolen',
    reason: 'Monitoring the device alerts that the patient set',
  },
}

export const proofText = {
  title: 'Compare the device’s key',
  compare:
    'Each reading was signed with the key below it. Anyone can make a key, so accept a reading ' +
    'only if a source you trust gives you the same key.',
  limits: 'The proof does not show who wore the device, or whether it was reported stolen.',
  from: 'From',
  to: 'To',
  key: 'Key',
}
