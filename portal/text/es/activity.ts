import type * as en from '../activity.ts'
import { counted } from './common.ts'

export const text: typeof en.text = {
  title: 'Actividad',
  lead: 'Cada vez que alguien pide sus registros, aparece aquí.',
  showOwn: 'Mostrar también cuando leo mis propios registros',
  nothing: 'Nadie más ha pedido sus registros',
  nothingLately: 'Nadie más ha pedido sus registros últimamente',
  nothingHint: 'Cuando alguien lo haga, aparecerá aquí de inmediato.',
  older: 'Ver actividad anterior',
  undated: 'Hace mucho tiempo',
  at: (when, place) => `${when} · Registros en ${place}`,
  newEntry: (sentence) => `Nuevo: ${sentence}`,

  checked: 'Autenticidad comprobada',
  unchecked: 'Autenticidad sin comprobar',
  emergency: 'Emergencia',
  refused: 'Rechazado',
  reasonGiven: (reason) => `Motivo que dio: “${reason}”`,
  sealedReason: 'El motivo se cifró antes de que usted tuviera acceso, así que no puede leerlo.',
  noReason: 'Aún no tenemos el motivo.',

  warnings: {
    withheld: (places) =>
      `En la lista de ${places} falta actividad que otros pueden probar. La mostramos aquí. Avise a su hospital.`,
    unproven: (places) =>
      `Recibimos de ${places} actividad que no pasó nuestra comprobación. Solo mostramos la que pasó. Avise a su hospital.`,
    differs: (places) => `La lista de ${places} no coincide con las demás. Puede faltar actividad.`,
    silent: (places) =>
      `No hubo respuesta de ${places}, así que no pudimos comparar esa lista con las demás.`,
  },
  deleted: (date) => `Los hospitales han borrado la actividad anterior al ${date}.`,
  proofFailed:
    'La actividad que recibimos no pasó nuestra comprobación, así que no la mostramos. Avise a su hospital.',
  unread: (places) => `No pudimos consultar la actividad reciente en ${places}.`,
  notLive: 'La actividad nueva puede tardar un minuto en aparecer.',
  gaps: 'No pudimos consultar algunos nombres o tipos de registro.',

  you: 'Usted',
  someone: 'Alguien que no pudimos identificar',
  patient: 'Alguien con una cuenta de paciente',
  anonymous: (role, place) => `Una persona anónima (${role}) de ${place}`,
  unnamed: (role, place) => `Un ${role} de ${place}`,
  staff: 'miembro del personal',
  staffAs: (role) => `miembro del personal (${role})`,
  system: 'sistema informático',
  named: (name, place) => `${name} (${place})`,
  verbs: {
    query: ['ver una lista de', 'vio una lista de'],
    read: ['leer', 'leyó'],
    decrypt: ['desbloquear', 'desbloqueó'],
    reshare: ['reenviar', 'tuvo permiso para reenviar'],
    write: ['cambiar', 'tuvo permiso para cambiar'],
    append: ['agregar datos a', 'tuvo permiso para agregar datos a'],
    copy: ['copiar', 'hizo una copia de'],
    export: ['exportar', 'tuvo permiso para exportar'],
  },
  records: (count) => counted(count, 'registro'),
  counted: (count, noun) => `${count} ${noun}`,
  otherRecords: ['registro de otro tipo', 'registros de otro tipo'],
  forPurpose: (purpose) => ` para ${purpose}`,
  capacities: {
    emergency: ' en una emergencia',
    guardian: ' como su contacto de emergencia',
    representative: ' en nombre de usted',
    family: ' en nombre de usted',
  },
  claims: {
    emergency: ', diciendo que era una emergencia,',
    guardian: ', diciendo que actúa en nombre de usted,',
    representative: ', diciendo que actúa en nombre de usted,',
    family: ', diciendo que actúa en nombre de usted,',
  },
  did: (who, verb, what, why) => `${who} ${verb} ${what}${why}.`,
  keeper: 'Trabaja para el hospital que guarda estos registros.',
  denied: (who, verb, why) => `${who} pidió ${verb} sus registros${why} y no recibió nada.`,
  allowed: (who, verb, why) => `${who} tuvo permiso para ${verb} sus registros${why}.`,
  openedTrail: (who) => `${who} consultó esta lista. No se abrió ningún registro.`,
  printed: {
    trail: (who) => `${who} imprimió o guardó esta lista. No se abrió ningún registro.`,
    card: (who) => `${who} imprimió su tarjeta de emergencia. No se abrió ningún registro.`,
  },
  noMatch: 'Ningún registro coincidió.',
  foundRecords: (who, what, why) => `${who} encontró ${what} en una búsqueda${why}.`,
  foundYou: (who, why) => `${who} buscó su expediente${why}. No se abrió ningún registro.`,
  recovered: (who, what) => `${who} reparó su propio acceso a ${what}.`,

  staffActs: {
    invited: (who) => `Usted se unió con una invitación de ${who}.`,
    invitedByCommand: (place) =>
      `Usted se unió con una invitación hecha con la clave de ${place}, que no identifica a nadie.`,
    unnamedClaim: (place) =>
      `${place} creó su acceso con su propia clave. No consta quién le envió la invitación.`,
    approved: (who) => `${who} lo aprobó.`,
    drafted: (who) =>
      `${who} preparó un formulario en papel para usted. Esto puede revelar qué tipos de registros tiene.`,
    unconfirmed: (who, inviters) =>
      `Nadie había confirmado quién es ${who}. Esa cuenta provenía de ${inviters}.`,
  },

  requestCount: (count) => counted(count, 'solicitud', 'solicitudes'),
  signedInAs: (name) => `Entró como ${name}.`,
  nameChanges: {
    changed: 'El hospital cambió este nombre después.',
    deleted: 'El hospital borró el nombre después.',
    added: 'El hospital agregó este nombre después.',
  },
  hospitalRenamed: 'El hospital tenía otro nombre entonces.',
  duringOutage: 'Esto ocurrió mientras la red de los hospitales no funcionaba.',
  outageFlagged:
    'Las decisiones que se conocieron después lo habrían impedido en todo o en parte. Se avisó al responsable de privacidad.',
  newKey: (day) => `Este sistema recibió una clave nueva el ${day}.`,
  alsoListed: (count) => `De ${count} más solo se mostró el título.`,
}
