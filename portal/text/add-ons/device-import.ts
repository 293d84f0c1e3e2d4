/** The words for importing the file of a wearable. */

const counted = (count: number, one: string, many = `${one}s`): string =>
  `${count.toLocaleString('en-GB')} ${count === 1 ? one : many}`

export const text = {
  title: 'Import a file',
  lead: 'From Apple Health, Fitbit, LibreView or Dexcom Clarity.',
  file: 'Choose your file',
  fileHint:
    'Choose the ZIP or CSV file just as you got it. A ZIP file may hold up to 16 GB when unpacked. You will see what is in it before we add anything.',
  how: 'How do I get my file?',
  ways: [
    'Apple Health: open the Health app, tap your picture, then Export All Health Data. Save export.zip to Files.',
    'Fitbit: go to takeout.google.com and export only Fitbit, as one ZIP file.',
    'LibreView: sign in on its website, and choose Download glucose data.',
    'Dexcom Clarity: sign in on its website, and choose Export.',
    'Other apps: we can also read Open mHealth files.',
  ],
  deviceLabel: 'Imported files',
  reading: 'Reading your file. Nothing is sent yet.',
  importing: 'Adding the readings to your record.',
  progress: (percent: number): string =>
    `${percent}% done. Stay on this page. A big file can take some minutes.`,
  formats: {
    'apple-health': 'Apple Health',
    fitbit: 'Fitbit',
    libreview: 'LibreView',
    'dexcom-clarity': 'Dexcom Clarity',
    'open-mhealth': 'Open mHealth',
  },
  found: (count: number, format: string): string =>
    `This file from ${format} has ${counted(count, 'reading')} that we can add.`,
  period: 'Dates',
  checkDates: 'Check the dates above first. Readings that you add under wrong dates stay there.',
  count: (count: number): string => counted(count, 'reading'),
  total: (value: string): string => `${value} in all`,
  range: (lowest: string, highest: string): string => `${lowest} to ${highest}`,
  repeated: (count: number): string =>
    `The file repeats ${counted(count, 'reading')}. Each counts once.`,
  overlaps: {
    'records-overlap': (name: string): string =>
      `${name}: some readings cover the same time. That time counts once.`,
    'sources-overlap': (name: string): string =>
      `${name}: more than one device counted on the same days. We do not add them up.`,
  },
  notes: {
    'beyond-range':
      'Some readings were too low or too high for the sensor, and have no number. So your lowest and highest values are missing.',
    'part-of-day': 'We took a part of a day, such as “morning”, as the whole day.',
  },
  leftOut: (count: number): string => `We will leave out ${counted(count, 'item')}`,
  leftOutWhy:
    'We do not keep these kinds of data, or they have no value that we can use. These names are from the file.',
  zone: 'In which time zone were the readings taken?',
  unclear: (value: string | undefined): string =>
    `We can read ${value === undefined ? 'this file' : `“${value}”`} in more than one way. Please answer below.`,
  questions: {
    dateOrder: {
      label: 'How does the file write its dates?',
      answers: {
        dmy: 'Day first: 3/4 is 3 April',
        mdy: 'Month first: 3/4 is 4 March',
        ymd: 'Year first, then month and day',
      },
    },
    decimal: {
      label: 'How does the file write one and a half?',
      answers: { point: 'With a point: 1.5', comma: 'With a comma: 1,5' },
    },
    weightUnit: {
      label: 'What is your weight given in?',
      answers: { kg: 'Kilograms', lb: 'Pounds', st: 'Stones' },
    },
    distanceUnit: {
      label: 'What are distances given in?',
      answers: { km: 'Kilometres', mi: 'Miles' },
    },
  },
  safe: 'It is safe to import a file again, or a newer one. Nothing counts twice.',
  submit: 'Add to my record',
  cancel: 'Cancel',
  stop: 'Stop the import',
  stopped:
    'You stopped the import. Readings that were already sent will stay. To add the rest, choose the file again. Nothing counts twice.',
  done: (count: number): string =>
    `Done. Your record has ${counted(count, 'reading')} from this file.`,
  notYet: (count: number): string =>
    `We left out ${counted(count, 'reading')} from a time that is not over yet, such as today, or from before 1970.`,
  atLine: (line: number): string => `The problem is at line ${line}.`,
  problems: {
    format:
      'We cannot read this kind of file. Choose the file that Apple Health, Fitbit, LibreView or Dexcom Clarity gave you, without unpacking it.',
    damaged: 'This file is damaged or cut short. Export it again, and choose the new file.',
    password: 'This ZIP file has a password. Export it again without one.',
    'several-exports': 'This ZIP file holds more than one export. Choose them one at a time.',
    unit: 'This file uses a unit that we do not know. Choose another unit in your app, and export again.',
    people: 'This file is about more than one person. Export only your own readings.',
    tooLarge:
      'This file is too big. A ZIP file may hold 16 GB when unpacked. A CSV file may have 128 MB, or 16 MB from Fitbit. Export a shorter time.',
    unreadable:
      'We could not open this file. Save it on this phone or computer, and choose it again.',
    refused: 'One of your privacy choices forbids your hospital to keep these readings.',
    stopped:
      'Imported files were stopped under Your devices. Try again to start them and add the rest.',
    stolen:
      'You reported your imported files as lost or stolen. Try again to import as a new device.',
    tooManyDevices: 'Imported files count as a device, and you cannot add any more devices.',
    full: 'Your record has no room for more readings. Ask your hospital for help.',
  },
}
