import type * as en from '../emergency.ts'

export const text: typeof en.text = {
  title: 'Emergencia',
  lead: 'Prepárese por si algún día no puede comunicarse.',
  card: 'Mi tarjeta de emergencia',
  cardDetail: 'Ayuda a un médico a encontrar sus registros.',
  contacts: 'Mis contactos de emergencia',
  contactsDetail: 'Personas de confianza que pueden actuar por usted.',

  helping: 'A quién ayudo',
  helpingDetail: 'Quienes le eligieron como contacto, y aquellos por quienes actúa.',
  cardLead: 'Imprímala y llévela con usted. Un médico la escanea para encontrar sus registros.',
  cardImage: 'Su tarjeta de emergencia, con el código QR',
  withName: 'Mostrar mi nombre y fecha de nacimiento',
  print: 'Imprimir',
  save: 'Guardar como imagen',
  fileName: 'tarjeta-de-emergencia.svg',
  reveals: 'Qué muestra la tarjeta',
  revealed: [
    'No contiene datos de salud ni contraseñas. Por sí sola no puede abrir sus registros.',
    'Quien la escanee puede saber que las cuentas de cada hospital son todas de usted. Guárdela bien.',
    'Imprima una tarjeta nueva cuando se una a otro hospital.',
    'Está en inglés, como las pantallas del personal. Les pide escanearla para ver sus alergias, medicamentos y problemas de salud.',
  ],

  choices: 'Acceso de emergencia',
  choicesLead:
    'En una emergencia, el personal médico, paramédico, de enfermería o de partos puede abrir sus registros durante 4 horas sin pedir permiso. Primero ve un resumen: sus alergias, medicamentos, problemas de salud, enfermedades graves anteriores, operaciones, implantes, vacunas, cultivos, alertas, grupo sanguíneo, a quién llamar y deseos sobre la reanimación. Usted recibe un aviso, y un responsable de privacidad revisa cada uso.',
  allow: 'Permitir el acceso de emergencia',
  refusing:
    'Si lo desactiva, los médicos no podrán ver sus alergias ni sus medicamentos, ni siquiera para salvarle la vida.',
  allergies: 'Incluir alergias sobre temas delicados',
  allergiesHint:
    'Como una alergia a un medicamento para la depresión. Si lo desactiva, todos los registros delicados siguen cerrados.',
  mayNotBeOffered:
    'Puede que su hospital aún no ofrezca esto. Lleve también una nota con sus alergias.',
  current: 'Incluir todos los medicamentos que tomo ahora y un embarazo actual',
  currentHint:
    'Los médicos ven el nombre de un medicamento, sus notas y por qué lo toma, como por depresión. Los medicamentos y alergias más privados, como los de una adicción o el VIH, solo se abren si el médico pide el resto de sus registros.',
  currentQuestion:
    'En una emergencia, ¿pueden los médicos ver todas sus alergias, todos los medicamentos que toma ahora y por qué, y si hay un embarazo? Esto puede salvarle la vida, pero también puede revelar una enfermedad privada, como depresión, adicción o VIH.',
  currentYes: 'Sí, mostrarlos',
  currentNo: 'No, no mostrar más que ahora',
  currentSaved: 'Su respuesta está guardada.',
  choicesUnread: 'No pudimos comprobar sus opciones para una emergencia.',
  question: '¿Qué pueden ver los médicos en una emergencia?',
  changeLater: 'Puede cambiarlo cuando quiera en Emergencia.',
  saveAndGoOn: 'Guardar y continuar',
  later: 'Decidir después',
  sensitive: 'Incluir registros delicados',
  sensitiveHint:
    'Como los de salud mental y salud sexual, pasados y actuales. Los más privados necesitan entonces la casilla siguiente, incluso los medicamentos.',
  mostPrivate: 'Incluir también los registros más privados',
  mostPrivateHint: 'Los que un hospital protege más, como los de VIH o adicciones.',
  differs: 'Sus opciones no son iguales en todos sus hospitales. Guárdelas para que lo sean.',
  otherRules:
    'Una de sus opciones en Compartir también tiene una regla para emergencias. Sigue vigente.',
  stillRefused: 'Una de sus opciones aún impide el acceso de emergencia. Cámbiela en Compartir.',
  saveChoices: 'Guardar mis opciones',
  saved: 'Guardado en todos sus hospitales.',
  notAt: (hospitals) => `Esto no funcionó en ${hospitals}. Inténtelo de nuevo.`,
  unreadAt: (hospitals) => `No pudimos consultar las solicitudes en ${hospitals}.`,

  request: 'Alguien pide actuar en nombre de usted',
  requestToMove: 'Alguien pide pasar su cuenta a un dispositivo nuevo',
  requestToRead: 'Alguien pide leer sus registros',
  aims: {
    access: 'Sus contactos de emergencia pidieron leer sus registros',
    recovery: 'Alguien pidió pasar la cuenta de usted a un dispositivo nuevo',
    takeover: 'Sus contactos de emergencia pidieron tomar el control de su cuenta',
    appointment: 'El personal pidió que alguien actúe en nombre de usted',
    handover: 'Alguien pidió entregar la cuenta de usted a un dispositivo nuevo',
  },
  at: (what, hospital) => `${what} en ${hospital}.`,
  agreed: (count, needed) => `De acuerdo hasta ahora: ${count} de ${needed}.`,
  startsAt: (when) => `Si usted no lo impide, puede empezar: ${when}.`,
  readsUntil: (when) => `Ya pueden leerlos. Esto termina: ${when}.`,
  anyMoment: 'Puede ocurrir en cualquier momento.',
  attested: (hospital) => `${hospital} anotó que usted falleció o no puede tomar decisiones.`,
  takenOver: (hospital) => `Sus contactos tomaron el control de su cuenta en ${hospital}.`,
  vetoHint: 'Si no quiere esto, deténgalo ahora. Así se cancelan todas las solicitudes abiertas.',
  veto: 'Detener esto',
  vetoed: 'Se detuvo. La solicitud terminó.',
  claim: '¿Es usted?',
  claimed: (hospital) =>
    `${hospital} inscribió a un paciente con el número de identificación de usted.`,
  claimHint:
    'Su respuesta no permite a nadie leer sus registros. Si no fue usted, el hospital debe investigarlo.',
  confirm: 'Sí, soy yo',
  dispute: 'No, no soy yo',
  answered: 'Gracias. Su respuesta es definitiva.',

  notices: 'Qué ha pasado',
  noticesLead: 'En los últimos 6 meses.',
  noNotices: 'No ha pasado nada',
  accountHistory: 'Cambios en su cuenta',
  incomplete: 'Una parte no se pudo cargar, así que la lista puede estar incompleta.',
  notLive: 'Esta página ya no se actualiza sola. Ábrala de nuevo para ver las novedades.',
  unconfirmed: 'Aún sin confirmar',
  showAll: 'Ver todo',
  seeActivity: 'Ver qué se leyó y por qué',
  someone: 'Un profesional de la salud',
  personAt: (name, hospital) => `${name} (${hospital})`,
  askedBy: (names) => `Quién lo aprobó: ${names}.`,
  saidOf: {
    appointed: (name) => `Usted eligió a ${name} para actuar en su nombre.`,
    nominated: (name) => `El personal pidió que ${name} actúe por usted`,
    installed: (name) => `Su hospital nombró a ${name} para actuar por usted.`,
    dismissed: (name) => `${name} ya no puede actuar por usted.`,
    directed: (name) => `${name} cambió lo que usted comparte.`,
    revoked: (name) => `${name} dejó de compartir algo en su nombre.`,
    concerns: (name) => `Esa persona es ${name}.`,
  },
  said: {
    erasureAnnounced: (when) =>
      `Se borrarán registros suyos (${when}). Si no quiere eso, avise a su hospital ahora.`,
    followUpAnnounced: (when) =>
      `Su hospital indica que algunos mensajes o archivos pertenecen a registros ya borrados. También se borrarán (${when}). Si le faltan otros registros, avise a su hospital ahora.`,
    followUpFinal: 'También se borraron los mensajes o archivos de registros ya borrados.',
    erasureUndone: 'Su hospital detuvo un borrado. Los registros están de vuelta.',
    erasureFinal: 'Se borraron registros suyos para siempre.',
    declared: (who) => `${who} usó el acceso de emergencia para pedir su resumen.`,
    extended: (who) => `${who} pidió el resto de sus registros en una emergencia.`,
    reviewed: (who, wasNeeded) =>
      `${who} usó el acceso de emergencia, y un responsable de privacidad lo revisó. ${wasNeeded ? 'Era necesario.' : 'No estaba permitido y ya terminó.'}`,
    duringOutage: 'Esto ocurrió mientras la red de los hospitales no funcionaba.',
    sensitive: 'Se abrieron registros delicados.',
    named: 'Usted cambió sus contactos de emergencia.',
    appointed: 'Usted eligió a alguien para actuar en su nombre.',
    dismissed: 'Alguien ya no puede actuar en nombre de usted.',
    attested: 'Su hospital anotó que usted falleció o no puede tomar decisiones.',
    unattested: 'Su hospital retiró la anotación de que usted no puede tomar decisiones.',
    approved: (aim, count, needed) => `${aim}. De acuerdo: ${count} de ${needed}.`,
    takenOver: 'Sus contactos de emergencia tomaron el control de su cuenta.',
    installed: 'Su hospital nombró a alguien para actuar en nombre de usted.',
    ended: 'Su hospital quitó a alguien que actuaba en nombre de usted.',
    endedWithSharing:
      'Su hospital quitó a alguien que actuaba por usted y detuvo lo que compartía.',
    endAsked: 'Los responsables de su hospital pidieron retirar a alguien que actúa en su nombre',
    resigned: 'Alguien decidió dejar de actuar en nombre de usted.',
    limited: 'Alguien que actúa por usted no puede leer ni compartir registros delicados.',
    limitedToR:
      'Alguien que actúa por usted no puede leer ni compartir los registros más delicados.',
    stopped: 'Se detuvo una solicitud del personal del hospital.',
    handedOver:
      'Usted tomó el control de su cuenta. Quienes actuaban por usted ya no pueden hacerlo.',
    by: (names) => `Por ${names}`,
    moved: 'Su cuenta pasó a un dispositivo nuevo.',
    vetoed:
      'Usted, o alguien con su cuenta, detuvo todas las solicitudes abiertas, como el paso a un dispositivo nuevo.',
    overruleSigned:
      'Su cuenta bloqueada había impedido su paso a un dispositivo nuevo. El hospital anuló ese veto con su clave de gobernanza, que da una aprobación especial.',
    overruleApproved: (when) =>
      `Los responsables aprobaron el paso de su cuenta bloqueada. La espera termina: ${when}`,
    vetoOverruled:
      'Alguien usó su cuenta bloqueada para detener todas las solicitudes abiertas, salvo su paso a un dispositivo nuevo.',
    locked: 'Se bloqueó su cuenta.',
    unlocked: 'Se desbloqueó su cuenta.',
    trailsExported: (who) =>
      `${who} exportó las listas de actividad de todos los pacientes del hospital. Muestran quién pidió registros, pero no lo que dicen.`,
    onDays: (count, first) => `Ocurrió en ${count} días. El primero: ${first}.`,
    keysChanged: 'Un dispositivo anterior ya no puede usar su cuenta.',
    keysStolen: 'Se quitó el acceso a un dispositivo robado. Lo que compartía quedó en pausa.',
    confirmed: 'Usted revisó lo que se hizo con un dispositivo anterior.',
    answered: (hospital, isYou) =>
      `Usted dijo que ${isYou ? 'sí' : 'no'} es el nuevo paciente de ${hospital}.`,
    directed: 'Alguien cambió en su nombre lo que usted comparte.',
    revoked: 'Alguien dejó de compartir en nombre de usted.',
  },
}
