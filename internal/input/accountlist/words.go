package accountlist

import (
	"strings"
	"unicode"

	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/lazy"
)

// wordsOf reads a table of words.
func wordsOf(list string) map[string]bool {
	words := map[string]bool{}
	for _, word := range strings.Fields(list) {
		words[strings.ReplaceAll(word, "_", " ")] = true
	}
	return words
}

// The words that lists use for an account's state, in the languages in which spreadsheets write yes, no,
// true and false. No word means the opposite in another of these languages.
var (
	yes = wordsOf(`
		yes y true 1 ja j wahr oui vrai sí si sì verdadero vero sim verdadeiro waar tak prawda ano áno pravda
		kyllä tosi sant sand igen igaz да истина`)
	no = wordsOf(`
		no n false 0 nein falsch non faux falso não nao nee onwaar nie fałsz ne nepravda ei epätosi nej nei
		usant falskt falsk nem hamis нет ложь`)

	active = wordsOf(`
		active enabled activated unblocked aktiv aktiviert actif activé activée activo activa activado
		habilitado attivo attiva attivato abilitato ativo ativa ativado actief ingeschakeld aktywny aktywna
		aktivní aktívny aktiivinen aktivt aktív`)
	// present are other states of people who keep their seats: Microsoft 365's "Allowed", and Okta's and
	// OneLogin's for those who only have to set or recover a password.
	present = wordsOf(`
		allowed sign_in_allowed provisioned pending_user_action recovery password_reset password_expired
		locked_out lockedout lockout awaiting_password_reset password_pending security_questions_required
		approved`)
	// absent are other states of people who can't sign in: Google's, Okta's, OneLogin's and those of staff lists.
	absent = wordsOf(`
		archived archiviert archivé archivado archiviato arquivado gearchiveerd automatically_suspended
		suspended_by_admin sign_in_blocked deprovisioned staged unactivated unapproved rejected unlicensed left
		leaver resigned retired offboarded`)
	inactive = wordsOf(`
		inactive not_active blocked disabled deactivated suspended locked deleted removed terminated departed
		expired revoked inaktiv nicht_aktiv gesperrt blockiert deaktiviert gelöscht ausgeschieden inactif bloqué
		bloquée désactivé désactivée suspendu suspendue supprimé supprimée inactivo inactiva bloqueado bloqueada
		desactivado desactivada deshabilitado suspendido inattivo inattiva bloccato bloccata disattivato
		disattivata disabilitato sospeso inativo inativa desativado desativada inactief geblokkeerd
		uitgeschakeld nieaktywny nieaktywna zablokowany neaktivní neaktívny passiivinen inaktivt inaktív`)

	// states are columns that are about a state.
	states = wordsOf(`state status statut état etat zustand estado stato situação stav tila tilstand állapot`)
	// fillers don't change what a column is about.
	fillers = wordsOf(`
		account accounts user is login konto benutzer compte utilisateur cuenta usuario conto utente conta`)
	// others make a column about something other than the account, whatever else its name says.
	others = wordsOf(`
		password pwd passwort kennwort shadow sync lockout out mfa sv factor verification invitation external
		new marital province county`)
	// times make a column about activity or a state one about a time or a place.
	times = wordsOf(`last date time since changed change directory transitioning`)
	// blocking and signIn together translate Microsoft 365's "Block credential".
	blocking = wordsOf(`
		blockieren sperren bloquer bloquear blocca bloccare blokkeren blokuj zablokuj blokovat blockera blokker
		bloker`)
	signIn = wordsOf(`
		anmeldung anmeldeinformationen identification identifiants connexion credencial credenciales credenciais
		sesión entrada credenziali credenziale accesso referentie referenties aanmelding aanmelden`)
	// employment makes a column of states count beside the account's own state.
	employment = wordsOf(`employee employment staff worker hr mitarbeiter`)

	// endings are the titles of a date of leaving, without fillers, words for employment and dateWords.
	endings = wordsOf(`
		expires expire expiry expiration end ends contract_end end_contract termination leaving left leaver exit
		separation departure last_working last_work last_worked valid_until valid_to valid_through active_until
		employed_until austritt austrittsdatum ablaufdatum enddatum vertragsende gültig_bis befristet_bis
		beschäftigt_bis letzter_arbeitstag kündigung_zum läuft_ab sortie départ fin fin_contrat fin_validité
		dernier_jour_travaillé baja cessazione dienst einddatum`)
	expiring  = wordsOf(`expires expire expiry expiration end ends`)
	dateWords = wordsOf(`date time day on at of utc datum am de du d fecha data di uit`)
	// never is what stands for no date. With its minus, -1 is " 1" as stateWord spells it.
	never = wordsOf(`
		0 _1 _ – never <never> none null n/a 0000_00_00 nie niemals jamais nunca mai nooit unlimited permanent
		unbefristet`)
	// leaving are words in the title of a column that could mark leavers in a way that licet does not know.
	leaving = wordsOf(`
		end ended ends until leave leaving leaver left exit former retired retirement lock frozen gone preserved
		archived ende bis fin sortie baja`)
	// leavingStem and joinedEnding also find such words in a title without spaces or capitals.
	leavingStem = lazy.Regexp(`expir|terminat|separation|departure|offboard|resign|deactivat|disable|deletion|suspension|` +
		`deprovision|kickoff|acctflags|austritt|ausgetreten|ablauf|kündigung|deaktivier|désactiv`)
	joinedEnding = lazy.Regexp(`^(account|user|employment|contract)?` +
		`(expires|expiry|expiration|termination|leaving|exit|end)(date|time|at|on)*$`)
)

// plainLogin is the place in logins of the titles that say "login" in so many words.
const plainLogin = 2

// The names of columns, as key spells them.
var (
	principalNames = wordsOf(`
		userprincipalname upn userlogonname benutzerprinzipalname nomdutilisateurprincipal
		nomprincipaldelutilisateur nombreprincipaldeusuario nombreprincipaldelusuario nomeentitàutente
		nomeprincipaldousuário`)
	samNames = wordsOf(`samaccountname prewindows2000logonname`)
	// logins are the columns that people log in with, the preferred ones first.
	logins = []map[string]bool{
		principalNames,
		samNames,
		wordsOf(`
			login loginname logon logonname username oktausername userlogin accountname benutzername anmeldename
			identifiant nomdutilisateur`),
		wordsOf(`primaryemail primaryemailaddress primarysmtpaddress`),
		wordsOf(`
			mail email emailaddress useremail memberemail workemail uid user account emailadresse mailadresse
			adresseemail adressemail courriel`),
	}
	mails = wordsOf(`mail email emailaddress emailadresse mailadresse adresseemail adressemail courriel`)
	// givenNames make the column "name" one of surnames.
	givenNames = wordsOf(`firstname givenname forename vorname prénom prenom voornaam`)
	// headings stand above a list of bare logins.
	headings = wordsOf(`members users people logins mitglieder benutzer membres utilisateurs`)
	// permanentIDs stay when a name changes.
	permanentIDs = wordsOf(`externalid objectid objectguid entryuuid`)
	// possibleIDs may be a row's or an employee's number, so their values decide.
	possibleIDs = wordsOf(`id userid oktaid oktauserid guid externaldirectoryobjectid objektid
		iddobjet iddelobjet iddeobjeto iddelobjeto iddoobjeto idoggetto`)

	// stateTitles are the identity providers' state columns whose meaning can't be derived from their
	// words.
	stateTitles = map[string]meaning{
		"useraccountcontrol":          isControl,
		"oktauserstatus":              isActive,
		"oktastatus":                  isActive,
		"signinstatus":                isActive,
		"signinallowed":               isActive,
		"blockcredential":             isInactive,
		"blocksignin":                 isInactive,
		"signinblocked":               isInactive,
		"archived":                    isInactive,
		"isarchived":                  isInactive,
		"softdeletiontimestamp":       isDeletion,
		"softdeletiontimestamputc":    isDeletion,
		"deleteddatetime":             isDeletion,
		"deletiontime":                isDeletion,
		"nsaccountlock":               isInactive,
		"msdsuseraccountdisabled":     isInactive,
		"dspwpaccountdisabled":        isInactive,
		"preserveduser":               isInactive,
		"logindisabled":               isInactive,
		"pwdaccountlockedtime":        isLockTime,
		"pwdendtime":                  isEnd,
		"shadowexpire":                isEnd,
		"accountexpires":              isEnd,
		"krbprincipalexpiration":      isEnd,
		"kerberosprincipalexpiration": isEnd,
		"loginexpirationtime":         isEnd,
		"employeeleavedatetime":       isEnd,
		"lastday":                     isEnd,
		"lastdayofemployment":         isEnd,
		"termdate":                    isEnd,
	}
	// lockOuts say that somebody has mistyped a password too often, in JumpCloud, eDirectory and OneLogin.
	lockOuts  = wordsOf(`accountlocked accountlockeddate lockedbyintruder lockeduntil`)
	rehirings = wordsOf(`rehiredate rehired rehiredon wiedereintritt`)
	// oneLoginTitles identify an export of OneLogin, which may have numbers for its states.
	oneLoginTitles = wordsOf(`invalidloginattempts lockeduntil`)
	oneLoginCodes  = map[string][]string{
		"status": {
			"unactivated", "active", "suspended", "locked out", "password expired", "password reset", "6",
			"password pending", "security questions required",
		},
		"state": {"unapproved", "approved", "rejected", "unlicensed"},
	}
	// doubtfulTitles may be about something else: a part of a country, a guest's invitation (Entra
	// ID's UserState), or a time (Okta's "activated").
	doubtfulTitles = wordsOf(`state état etat estado stato userstate activated`)
	// postal are columns beside which such a word is part of an address.
	postal = wordsOf(`
		city country countryregion countryorregion postalcode postcode zip zipcode street streetaddress address`)

	distinguishedNames = wordsOf(`distinguishedname dn`)
	// things are the classes of directory objects that are no people, also as Active Directory's
	// console calls them.
	things = wordsOf(`
		group computer contact organizationalunit container foreignsecurityprincipal msdsmanagedserviceaccount
		msdsgroupmanagedserviceaccount securitygroupglobal securitygroupuniversal securitygroupdomainlocal
		distributiongroupglobal distributiongroupuniversal distributiongroupdomainlocal device serviceprincipal
		orgcontact`)
)

// plain is a word as the tables have it.
func normalised(word string) string { return strings.ToLower(names.Person(word)) }

// key is the name of a column without what differs between its spellings: capitals, spaces, hyphens, a remark in brackets.
func key(header string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return r
		}
		return -1
	}, normalised(bare(header)))
}

// bare takes off a remark in brackets, and the prefixes of Okta's attributes.
func bare(title string) string {
	if at := strings.IndexAny(title, "(["); at > 0 {
		title = title[:at]
	}
	return strings.TrimPrefix(strings.TrimPrefix(title, "user."), "profile.")
}

// wordsWithin are the words of a column's name, also of one such as accountEnabled.
func wordsWithin(header string) []string {
	var spaced strings.Builder
	previous := ' '
	for _, r := range names.Person(header) {
		if !unicode.IsLetter(r) {
			r = ' '
		}
		if unicode.IsUpper(r) && unicode.IsLower(previous) {
			spaced.WriteByte(' ')
		}
		spaced.WriteRune(r)
		previous = r
	}
	return strings.Fields(strings.ToLower(spaced.String()))
}
