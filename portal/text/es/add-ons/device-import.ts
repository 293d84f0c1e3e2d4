import type * as en from '../../add-ons/device-import.ts'
import { counted } from '../common.ts'

const readings = (count: number): string => counted(count, 'medición', 'mediciones')

export const text: typeof en.text = {
  title: 'Importar un archivo',
  lead: 'De Salud de Apple, Fitbit, LibreView o Dexcom Clarity.',
  file: 'Elija su archivo',
  fileHint:
    'Elija el archivo ZIP o CSV tal como lo recibió. Un ZIP puede contener hasta 16 GB al descomprimirlo. Verá lo que contiene antes de que agreguemos nada.',
  how: '¿Cómo consigo mi archivo?',
  ways: [
    'Salud de Apple: abra la aplicación Salud, toque su foto y luego la opción de exportar todos los datos. Guarde el ZIP en Archivos.',
    'Fitbit: vaya a takeout.google.com y exporte solo Fitbit, en un solo archivo ZIP.',
    'LibreView: entre en su sitio web y elija descargar los datos de glucosa.',
    'Dexcom Clarity: entre en su sitio web y elija Exportar.',
    'Otras aplicaciones: también podemos leer archivos de Open mHealth.',
  ],
  deviceLabel: 'Archivos importados',
  reading: 'Leyendo su archivo. Aún no se envía nada.',
  importing: 'Agregando las mediciones a su expediente.',
  progress: (percent) =>
    `${percent} % completado. No salga de esta página. Un archivo grande puede tardar unos minutos.`,
  formats: {
    'apple-health': 'Salud de Apple',
    fitbit: 'Fitbit',
    libreview: 'LibreView',
    'dexcom-clarity': 'Dexcom Clarity',
    'open-mhealth': 'Open mHealth',
  },
  found: (count, format) =>
    `Este archivo de ${format} tiene ${readings(count)} que podemos agregar.`,
  period: 'Fechas',
  checkDates:
    'Revise antes las fechas de arriba. Las mediciones con fechas equivocadas se quedan así.',
  count: (count) => readings(count),
  total: (value) => `${value} en total`,
  range: (lowest, highest) => `De ${lowest} a ${highest}`,
  repeated: (count) => `El archivo repite ${readings(count)}. Cada una cuenta una sola vez.`,
  overlaps: {
    'records-overlap': (name) =>
      `${name}: algunas mediciones cubren el mismo tiempo. Ese tiempo cuenta una sola vez.`,
    'sources-overlap': (name) =>
      `${name}: más de un aparato contó en los mismos días. No los sumamos.`,
  },
  notes: {
    'beyond-range':
      'Algunas mediciones fueron demasiado bajas o altas para el sensor y no tienen número. Por eso faltan sus valores más bajos y más altos.',
    'part-of-day': 'Tomamos una parte del día, como «la mañana», como el día entero.',
  },
  leftOut: (count) => `Dejaremos fuera ${counted(count, 'dato')}`,
  leftOutWhy:
    'No guardamos estos tipos de datos, o no tienen un valor que podamos usar. Los nombres vienen del archivo.',
  zone: '¿En qué zona horaria se tomaron las mediciones?',
  unclear: (value) =>
    `Podemos leer ${value === undefined ? 'este archivo' : `«${value}»`} de más de una forma. Responda abajo.`,
  questions: {
    dateOrder: {
      label: '¿Cómo escribe el archivo las fechas?',
      answers: {
        dmy: 'Primero el día: 3/4 es el 3 de abril',
        mdy: 'Primero el mes: 3/4 es el 4 de marzo',
        ymd: 'Primero el año, luego el mes y el día',
      },
    },
    decimal: {
      label: '¿Cómo escribe el archivo uno y medio?',
      answers: { point: 'Con punto: 1.5', comma: 'Con coma: 1,5' },
    },
    weightUnit: {
      label: '¿En qué unidad está su peso?',
      answers: { kg: 'Kilos', lb: 'Libras', st: 'Stones británicos' },
    },
    distanceUnit: {
      label: '¿En qué unidad están las distancias?',
      answers: { km: 'Kilómetros', mi: 'Millas' },
    },
  },
  safe: 'Puede importar un archivo otra vez, o uno más nuevo. Nada cuenta dos veces.',
  submit: 'Agregar a mi expediente',
  cancel: 'Cancelar',
  stop: 'Detener la importación',
  stopped:
    'Detuvo la importación. Las mediciones que ya se enviaron se quedan. Para agregar el resto, elija el archivo otra vez. Nada cuenta dos veces.',
  done: (count) => `Listo. Su expediente tiene ${readings(count)} de este archivo.`,
  notYet: (count) =>
    `Dejamos fuera ${readings(count)} de un tiempo que aún no termina, como hoy, o de antes de 1970.`,
  atLine: (line) => `El problema está en la línea ${line}.`,
  problems: {
    format:
      'No podemos leer este tipo de archivo. Elija el que le dio Salud de Apple, Fitbit, LibreView o Dexcom Clarity, sin descomprimirlo.',
    damaged: 'Este archivo está dañado o incompleto. Expórtelo otra vez y elija el archivo nuevo.',
    password: 'Este archivo ZIP tiene contraseña. Expórtelo otra vez sin ella.',
    'several-exports': 'Este archivo ZIP contiene más de una exportación. Elíjalas de una en una.',
    unit: 'Este archivo usa una unidad que no conocemos. Elija otra unidad en su aplicación y exporte otra vez.',
    people: 'Este archivo es de más de una persona. Exporte solo sus propias mediciones.',
    tooLarge:
      'Este archivo es demasiado grande. Un ZIP puede contener 16 GB al descomprimirlo. Un CSV puede tener 128 MB, o 16 MB si es de Fitbit. Exporte un periodo más corto.',
    unreadable:
      'No pudimos abrir este archivo. Guárdelo en este teléfono o computadora y elíjalo otra vez.',
    refused: 'Una de sus opciones de privacidad prohíbe a su hospital guardar estas mediciones.',
    stopped:
      'Los archivos importados se detuvieron en Sus aparatos. Inténtelo otra vez para reactivarlos y agregar el resto.',
    stolen:
      'Usted avisó de la pérdida o el robo de sus archivos importados. Inténtelo otra vez para importar como un aparato nuevo.',
    tooManyDevices:
      'Los archivos importados cuentan como un aparato, y no puede agregar más aparatos.',
    full: 'Su expediente no tiene espacio para más mediciones. Pida ayuda a su hospital.',
  },
}
