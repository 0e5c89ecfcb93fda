package accountlist

import (
	"strings"
	"unicode"

	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/lazy"
)

// A set named ...Words is compared with a cell, or with the single words of a title. A set named ...Titles is compared
// with a whole title.

// wordSet splits a list at white space. An underscore stands for a space within a phrase.
func wordSet(list string) map[string]bool {
	words := map[string]bool{}
	for word := range strings.FieldsSeq(list) {
		words[strings.ReplaceAll(word, "_", " ")] = true
	}
	return words
}

// The words that lists use for an account's state, in the languages in which spreadsheets write yes, no,
// true and false. No word means the opposite in another of these languages.
var (
	yesWords = wordSet(`
		yes y true 1 ja j wahr oui vrai sí si sì verdadero vero sim verdadeiro waar tak prawda ano áno pravda
		kyllä tosi sant sand igen igaz да истина`)
	noWords = wordSet(`
		no n false 0 nein falsch non faux falso não nao nee onwaar nie fałsz ne nepravda ei epätosi nej nei
		usant falskt falsk nem hamis нет ложь`)

	activeWords = wordSet(`
		active enabled activated unblocked aktiv aktiviert actif activé activée activo activa activado
		habilitado attivo attiva attivato abilitato ativo ativa ativado actief ingeschakeld aktywny aktywna
		aktivní aktívny aktiivinen aktivt aktív`)
	// otherActiveStates are other states of people who keep their seats: Microsoft 365's "Allowed", and Okta's and
	// OneLogin's for those who only have to set or recover a password.
	otherActiveStates = wordSet(`
		allowed sign_in_allowed provisioned pending_user_action recovery password_reset password_expired
		locked_out lockedout lockout awaiting_password_reset password_pending security_questions_required
		approved`)
	// otherInactiveStates are other states of people who can't sign in: Google's, Okta's, OneLogin's and those of staff
	// lists.
	otherInactiveStates = wordSet(`
		archived archiviert archivé archivado archiviato arquivado gearchiveerd automatically_suspended
		suspended_by_admin sign_in_blocked deprovisioned staged unactivated unapproved rejected unlicensed left
		leaver resigned retired offboarded`)
	inactiveWords = wordSet(`
		inactive not_active blocked disabled deactivated suspended locked deleted removed terminated departed
		expired revoked inaktiv nicht_aktiv gesperrt blockiert deaktiviert gelöscht ausgeschieden inactif bloqué
		bloquée désactivé désactivée suspendu suspendue supprimé supprimée inactivo inactiva bloqueado bloqueada
		desactivado desactivada deshabilitado suspendido inattivo inattiva bloccato bloccata disattivato
		disattivata disabilitato sospeso inativo inativa desativado desativada inactief geblokkeerd
		uitgeschakeld nieaktywny nieaktywna zablokowany neaktivní neaktívny passiivinen inaktivt inaktív`)

	// stateWords mean "state" in a title.
	stateWords = wordSet(`state status statut état etat zustand estado stato situação stav tila tilstand állapot`)
	// fillerWords don't change what a column is about.
	fillerWords = wordSet(`
		account accounts user is login konto benutzer compte utilisateur cuenta usuario conto utente conta`)
	// otherTopicWords make a column about something other than the account, whatever else its name says.
	otherTopicWords = wordSet(`
		password pwd passwort kennwort shadow sync lockout out mfa sv factor verification invitation external
		new marital province county`)
	// timeWords show that a title such as "Last active" is about a time or a place rather than a state.
	timeWords = wordSet(`last date time since changed change directory transitioning`)
	// blockWords and signInWords together translate Microsoft 365's "Block credential".
	blockWords = wordSet(`
		blockieren sperren bloquer bloquear blocca bloccare blokkeren blokuj zablokuj blokovat blockera blokker
		bloker`)
	signInWords = wordSet(`
		anmeldung anmeldeinformationen identification identifiants connexion credencial credenciales credenciais
		sesión entrada credenziali credenziale accesso referentie referenties aanmelding aanmelden`)
	// employmentWords mark a column such as "Employee status", which counts in addition to the account's own state.
	employmentWords = wordSet(`employee employment staff worker hr mitarbeiter`)

	// endDateTitles are the titles of a leaving date, once fillerWords, employmentWords and dateWords are removed. For
	// example, "Employee termination date" becomes "termination".
	endDateTitles = wordSet(`
		expires expire expiry expiration end ends contract_end end_contract termination leaving left leaver exit
		separation departure last_working last_work last_worked valid_until valid_to valid_through active_until
		employed_until austritt austrittsdatum ablaufdatum enddatum vertragsende gültig_bis befristet_bis
		beschäftigt_bis letzter_arbeitstag kündigung_zum läuft_ab sortie départ fin fin_contrat fin_validité
		dernier_jour_travaillé baja cessazione dienst einddatum`)
	// expiryWords mark a title such as "Account expires", under which "yes" doesn't say whether the date has passed.
	expiryWords = wordSet(`expires expire expiry expiration end ends`)
	// dateWords say only that a column holds a date, as in "Date of exit" or "Left on".
	dateWords = wordSet(`date time day on at of utc datum am de du d fecha data di uit`)
	// neverWords stand for "no end date". A cell's hyphens become spaces before the comparison, and _ stands for a
	// space. So _1 matches "-1", _ matches "-", and 0000_00_00 matches "0000-00-00".
	neverWords = wordSet(`
		0 _1 _ – never <never> none null n/a 0000_00_00 nie niemals jamais nunca mai nooit unlimited permanent
		unbefristet`)
	// leavingWords are words in the title of a column that could mark leavers in a way that licet does not know.
	leavingWords = wordSet(`
		end ended ends until leave leaving leaver left exit former retired retirement lock frozen gone preserved
		archived ende bis fin sortie baja`)
	// leavingStem finds similar hints in a title that can't be split into words, such as "useroffboarded".
	leavingStem = lazy.Regexp(
		`expir|terminat|separation|departure|offboard|resign|deactivat|disable|deletion|suspension|` +
			`deprovision|kickoff|acctflags|austritt|ausgetreten|ablauf|kündigung|deaktivier|désactiv`,
	)
	// joinedEndDateTitle matches the title of a leaving date that is written as one word, such as "contractenddate".
	joinedEndDateTitle = lazy.Regexp(`^(account|user|employment|contract)?` +
		`(expires|expiry|expiration|termination|leaving|exit|end)(date|time|at|on)*$`)
)

// normaliseWord converts a word to the form of the word lists. names.Person is meant for logins, but suits any text: it
// trims spaces and quotes, and unifies the different encodings of accents and punctuation.
func normaliseWord(word string) string { return strings.ToLower(names.Person(word)) }

// titleKey normalises a column's title, by dropping capitals, spaces, punctuation and a remark in brackets.
func titleKey(title string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return r
		}
		return -1
	}, normaliseWord(trimTitle(title)))
}

// trimTitle takes off a remark in brackets, and the prefixes of Okta's attributes.
func trimTitle(title string) string {
	if at := strings.IndexAny(title, "(["); at > 0 {
		title = title[:at]
	}
	return strings.TrimPrefix(strings.TrimPrefix(title, "user."), "profile.")
}

// titleWords splits a title into lower-case words, also within camel case such as accountEnabled.
func titleWords(title string) []string {
	var spaced strings.Builder
	previous := ' '
	for _, r := range names.Person(title) {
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

// plainLoginRank is the index in loginTitles of explicit titles such as "login" and "username".
const plainLoginRank = 2

// Column titles, in the form that titleKey returns: in lower case, without spaces or punctuation.
var (
	// principalTitles name Microsoft's user principal name, such as ann@example.com.
	principalTitles = wordSet(`
		userprincipalname upn userlogonname benutzerprinzipalname nomdutilisateurprincipal
		nomprincipaldelutilisateur nombreprincipaldeusuario nombreprincipaldelusuario nomeentitàutente
		nomeprincipaldousuário`)
	// shortLoginTitles name Active Directory's login without a domain, such as ann.
	shortLoginTitles = wordSet(`samaccountname prewindows2000logonname`)
	// loginTitles are the columns that people log in with, the preferred ones first.
	loginTitles = []map[string]bool{
		principalTitles,
		shortLoginTitles,
		wordSet(`
			login loginname logon logonname username oktausername userlogin accountname benutzername anmeldename
			identifiant nomdutilisateur`),
		wordSet(`primaryemail primaryemailaddress primarysmtpaddress`),
		wordSet(`
			mail email emailaddress useremail memberemail workemail uid user account emailadresse mailadresse
			adresseemail adressemail courriel`),
	}
	mailTitles = wordSet(`mail email emailaddress emailadresse mailadresse adresseemail adressemail courriel`)
	// givenNameTitles suggest that the column "name" holds surnames.
	givenNameTitles = wordSet(`firstname givenname forename vorname prénom prenom voornaam`)
	// listHeadings may precede a plain list of logins.
	listHeadings = wordSet(`member members users people logins mitglieder benutzer membres utilisateurs`)
	// permanentIDTitles name ids that stay the same when a name changes.
	permanentIDTitles = wordSet(`externalid objectid objectguid entryuuid`)
	// possibleIDTitles may name a permanent id, or only a row's or an employee's number. The column's values decide.
	possibleIDTitles = wordSet(`id userid oktaid oktauserid guid externaldirectoryobjectid objektid
		iddobjet iddelobjet iddeobjeto iddelobjeto iddoobjeto idoggetto`)

	// stateTitles are the identity providers' state columns whose meaning can't be derived from their words.
	stateTitles = map[string]stateKind{
		"useraccountcontrol":          kindAccountControl,
		"oktauserstatus":              kindYesIsActive,
		"oktastatus":                  kindYesIsActive,
		"signinstatus":                kindYesIsActive,
		"signinallowed":               kindYesIsActive,
		"blockcredential":             kindYesIsInactive,
		"blocksignin":                 kindYesIsInactive,
		"signinblocked":               kindYesIsInactive,
		"archived":                    kindYesIsInactive,
		"isarchived":                  kindYesIsInactive,
		"softdeletiontimestamp":       kindDeletionTime,
		"softdeletiontimestamputc":    kindDeletionTime,
		"deleteddatetime":             kindDeletionTime,
		"deletiontime":                kindDeletionTime,
		"nsaccountlock":               kindYesIsInactive,
		"msdsuseraccountdisabled":     kindYesIsInactive,
		"dspwpaccountdisabled":        kindYesIsInactive,
		"preserveduser":               kindYesIsInactive,
		"logindisabled":               kindYesIsInactive,
		"pwdaccountlockedtime":        kindLockTime,
		"pwdendtime":                  kindEndDate,
		"shadowexpire":                kindEndDate,
		"accountexpires":              kindEndDate,
		"krbprincipalexpiration":      kindEndDate,
		"kerberosprincipalexpiration": kindEndDate,
		"loginexpirationtime":         kindEndDate,
		"employeeleavedatetime":       kindEndDate,
		"lastday":                     kindEndDate,
		"lastdayofemployment":         kindEndDate,
		"termdate":                    kindEndDate,
	}
	// lockOutTitles say that somebody has mistyped a password too often, in JumpCloud, eDirectory and OneLogin.
	lockOutTitles = wordSet(`accountlocked accountlockeddate lockedbyintruder lockeduntil`)
	// rehireTitles name the date on which a leaver came back.
	rehireTitles = wordSet(`rehiredate rehired rehiredon wiedereintritt`)
	// oneLoginTitles identify an export of OneLogin, which may have numbers for its states.
	oneLoginTitles = wordSet(`invalidloginattempts lockeduntil`)
	// oneLoginCodes translates those numbers for the columns "status" and "state". A number is an index into the list,
	// so status 2 is "suspended". Status 6 has no translation, and stays "6".
	oneLoginCodes = map[string][]string{
		"status": {
			"unactivated", "active", "suspended", "locked out", "password expired", "password reset", "6",
			"password pending", "security questions required",
		},
		"state": {"unapproved", "approved", "rejected", "unlicensed"},
	}
	// doubtfulTitles look like an account's state, but may mean a part of a country, a guest's invitation (Entra ID's
	// UserState), or a time (Okta's "activated").
	doubtfulTitles = wordSet(`state état etat estado stato userstate activated`)
	// postalTitles suggest that a column "state" is part of an address.
	postalTitles = wordSet(`
		city country countryregion countryorregion postalcode postcode zip zipcode street streetaddress address`)

	distinguishedNameTitles = wordSet(`distinguishedname dn`)
	// nonPersonClasses are the classes of directory objects other than people, including their names in Active
	// Directory's console.
	nonPersonClasses = wordSet(`
		group computer contact organizationalunit container foreignsecurityprincipal msdsmanagedserviceaccount
		msdsgroupmanagedserviceaccount securitygroupglobal securitygroupuniversal securitygroupdomainlocal
		distributiongroupglobal distributiongroupuniversal distributiongroupdomainlocal device serviceprincipal
		orgcontact`)
)
