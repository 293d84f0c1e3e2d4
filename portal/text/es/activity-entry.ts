import type * as en from '../activity-entry.ts'
import { text as list } from './activity.ts'
import { counted } from './common.ts'

const { records, undated } = list

export const text: typeof en.text = {
  records,
  undated,
  sealedReason: list.sealedReason,
  began: 'Comenzó',
  onlyListed: 'Solo se mostró el título',
  requests: 'Solicitudes de esta visita',
  requestsLead: 'Cada solicitud tiene su explicación y su comprobante.',
  request: 'Solicitud',
  entry: 'Sobre esta actividad',
  when: 'Cuándo',
  role: 'Puesto',
  place: 'Se guarda en',
  ownWords: 'Lo que dijo esta persona',
  ownWordsLead: 'Lo escribió ella misma. Nadie lo ha comprobado.',
  name: 'Nombre',
  device: 'Dispositivo',
  reason: 'Motivo',
  noDetails: 'No tenemos lo que dijo sobre esta solicitud.',
  badDetails:
    'Lo que dijo sobre esta solicitud no pasó nuestra comprobación, así que no lo mostramos.',
  opened: 'Registros que se abrieron',
  openedLead: 'Sabemos que se desbloquearon. No podemos saber cuáles se miraron.',
  unlisted: (count) => `No pudimos consultar ${records(count)}.`,
  sensitive: (count) => counted(count, 'delicado'),
  states: { replaced: 'actualizado', withdrawn: 'retirado', erased: 'borrado' },
  inState: (count, state) => `${counted(count, state)} después`,
  untitled: 'Un registro sin título',
  showTitles: 'Ver cada registro',
  showTitlesHint: 'Esto lee sus propios registros, así que aparece en su actividad.',
  titlesReason: 'para ver qué registros abrió alguien',
  whyAllowed: 'Por qué se permitió',
  whyRefused: 'Por qué se rechazó',
  reported: 'Añadido a esta lista',
  outageExplanation:
    'La red no funcionaba, así que el hospital que guarda estos registros aplicó las decisiones que conocía entonces.',
  laterFinding: (because) => `Después, todo o parte habría quedado cerrado, porque ${because}.`,
  noExplanation: 'No se guardó el motivo de una actividad tan antigua.',
  finding(count, isOpened, because) {
    if (count === 0) return `${because.charAt(0).toUpperCase()}${because.slice(1)}.`
    return `${records(count)} ${isOpened ? 'se' : 'no se'} ${count === 1 ? 'abrió' : 'abrieron'}, porque ${because}.`
  },
  unconfirmedOfficer: 'Esta persona era nueva, y ningún colega había confirmado su identidad.',
  causes: {
    own: 'usted siempre puede leer sus propios registros',
    directory: 'la lista del personal es pública',
    'custodian-recovery': 'su hospital estaba reparando su propio acceso',
    consent: 'usted decidió compartir',
    implicit: 'los hospitales lo permiten si usted no lo prohíbe',
    'break-glass': 'la persona dijo que era una emergencia',
    guardian: 'sus contactos de emergencia lo pidieron y usted no se opuso',
    representative: 'la persona tiene derecho a actuar en nombre de usted',
    'read-back': 'los sistemas del hospital que guarda sus registros pueden usarlos',
    refusal: 'usted decidió mantener esto cerrado',
    policy: 'las reglas de los hospitales no lo permiten',
    'no-consent': 'usted no había compartido esto con esa persona',
    restricted: 'esto era demasiado delicado para ese tipo de acceso',
    'not-in-summary': 'una emergencia solo abre un resumen breve al principio',
    'no-capacity':
      'no había una emergencia y la persona no tenía derecho a actuar en nombre de usted',
    'requester-suspended': 'la cuenta de esa persona estaba suspendida',
    'subject-suspended': 'la cuenta de usted estaba suspendida',
    'reader-key-in-use': 'la solicitud tenía un error',
    action: 'la solicitud tenía un error',
    'not-found': 'el registro no estaba',
  },
  proof: 'Comprobante',
  proofChecked:
    'Este dispositivo comprobó lo que anotaron los hospitales: quién lo pidió, cuándo, para qué y la respuesta.',
  proofMissing:
    'No tenemos un comprobante de esto. Si es nuevo, lo tendrá en un momento. Si es muy antiguo, puede que ya no exista.',
  proofUse:
    'Puede guardar el comprobante y dárselo a otra persona para que lo revise. No contiene nombres.',
  saveProof: 'Guardar el comprobante',
  checkProof: 'Verificar un comprobante',
  proofSaved: 'El comprobante se guardó.',
  proofFile: 'comprobante-de-actividad.json',
  concern:
    '¿Le preocupa esto? Deje de compartir y pida hablar con el responsable de privacidad de su hospital.',
}
