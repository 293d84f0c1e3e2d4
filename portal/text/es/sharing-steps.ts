import type * as en from '../sharing-steps.ts'
import { counted } from './common.ts'

export const text: typeof en.text = {
  tab: 'Compartir mis registros',
  step: (at, count) => `Paso ${at} de ${count}`,
  stepFor: (step, name) => `${step} · ${name}`,
  next: 'Siguiente',

  who: '¿Con quién quiere compartir?',
  name: 'Nombre de una persona o un hospital',
  personName: 'Nombre de la persona',
  nameHint: 'Fíjese en dónde trabaja. Dos personas pueden llamarse igual.',
  people: 'Personas',
  institutions: 'Hospitales y otros lugares',
  found: (count) => counted(count, 'resultado'),
  noMatch: 'Nadie tiene ese nombre',
  noMatchHint: 'Revise cómo lo escribió, o pruebe solo con el apellido.',
  more: 'Hay más personas. Escriba más letras del nombre.',
  cannotShare: 'No puede compartir con esta persona o entidad',
  notAllowed: (name) =>
    `Las normas de la red no permiten que ${name} lea los registros que usted comparte aquí. Si le atiende, pídale que hable con su hospital.`,

  what: '¿Qué podrán ver?',
  records: 'Registros',
  everything: 'Todos los tipos de registro',
  everythingHint: 'Los temas delicados siguen cerrados si no los marca abajo.',
  some: 'Solo algunos tipos',
  kinds: 'Tipos de registro',
  noKind: 'Marque al menos un tipo de registro.',
  topics: 'Temas delicados',
  topicsHint:
    'Siguen cerrados si no los marca. Un programa clasifica sus registros por tema y puede pasar algunos por alto.',
  unsorted: 'Archivos privados sin tema',
  unsortedHint: 'Como documentos escaneados y archivos PDF. Pueden tratar de cualquier cosa.',

  why: '¿Para qué comparte?',
  reason: 'Solo podrán usar sus registros para esto',
  otherPurpose:
    'Las normas de la red no permiten el motivo indicado antes. Continúe solo si acepta uno de estos motivos.',
  purposes: {
    TREAT: ['Para mi atención médica', 'Para darle tratamiento o una segunda opinión.'],
    HRESCH: ['Para investigación', 'Para saber más sobre la salud y las enfermedades.'],
    PUBHLTH: ['Para la salud pública', 'Para vigilar y prevenir enfermedades en la población.'],
  },

  howLong: '¿Por cuánto tiempo?',
  ends: 'Después, el permiso termina solo',
  keep: 'Mantener la fecha de fin',
  until: (day) => `Hasta el ${day}`,

  review: 'Revise y confirme',
  replaces: 'Esto reemplaza el permiso que le dio antes:',
  told: 'Esa persona verá el nombre de usted en su lista de pacientes.',
  notTold: 'Un hospital no recibe el nombre de usted. El personal tendrá que buscarlo.',
  newRecords: 'También incluye los registros que se agreguen en ese tiempo.',
  canStop: 'Puede dejar de compartir cuando quiera. Lo que ya se haya leído no se puede retirar.',
  refused: {
    all: 'Usted prohibió esto antes, y su prohibición tiene prioridad. No verán nada hasta que la quite en Compartir.',
    part: 'Usted prohibió una parte de esto antes, y su prohibición tiene prioridad. Esa parte sigue cerrada.',
  },
  confirm: 'Confirmar y compartir',
  saving: 'Guardando en sus hospitales…',
  noChart: 'No le quedan registros para compartir.',

  done: 'Sus registros están compartidos',
  final: 'Todos los hospitales incluidos lo confirmaron. Puede dejar de compartir cuando quiera.',
  requestOpen: 'No pudimos cerrar la solicitud. Puede ignorarla.',
  saveReceipt: 'Guardar un recibo',
  toSharing: 'Listo',
  receiptFile: 'recibo-del-permiso.txt',
  receipt: {
    title: 'Recibo: permiso para leer registros de salud',
    given: (name, moment) => `Otorgado por ${name} el ${moment}.`,
    to: (name, detail) => `Otorgado a: ${name}. ${detail}.`,
    withdraw: 'Para retirarlo, abra Compartir en el portal y elija “Dejar de compartir”.',
    references: 'Referencias, para su hospital o una autoridad:',
  },
}

const PERIODS: Readonly<Record<number, string>> = { 7: '1 semana', 30: '1 mes', 365: '1 año' }

export const periodName: typeof en.periodName = (days) => PERIODS[days] ?? counted(days, 'día')
