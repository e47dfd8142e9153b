package check

import (
	"crypto/x509"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// listenerSide describes the flags for either the peer or the client side of a member, each of which has its own
// certificates.
type listenerSide struct {
	prefix     string   // the prefix of its TLS flags
	listen     []string // the flags for its listen URLs
	advertised string
	effect     effect
}

var listenerSides = []listenerSide{
	{prefix: "peer-", listen: host.ListenFlags[:1], advertised: "initial-advertise-peer-urls", effect: breaksPeers},
	{prefix: "", listen: host.ListenFlags[1:], advertised: "advertise-client-urls", effect: breaksClients},
}

func (in *inspection) checkFiles() {
	for _, s := range listenerSides {
		encrypted := in.Settings.ServesTLS(s.listen...)
		complete := !encrypted || in.checkTLSFlags(s)
		whole := in.checkTLSFiles(s)
		if !encrypted || !complete {
			continue
		}

		asks, authority := in.Settings.Get(s.prefix+"client-cert-auth"), in.Settings.Get(s.prefix+"trusted-ca-file")
		if in.Settings.On(asks.Name) && authority.Value.Absent() && in.Settings.Get(s.prefix+"auto-tls").Off() {
			in.addFlaw(CertificateUnusable, s.effect, in.editSettingSteps(asks, "Set "+asks.Form.Write(authority.Name, "")+" next to it"),
				"it has %v but no %s, so it accepts only certificates from public CAs and other CAs that its host trusts", asks, authority.Name)
		}
		if chain := in.Files[s.prefix+"cert-file"].Certificates; whole && len(chain) > 0 {
			in.checkCertificate(s, chain)
		}
	}

	log, setting := in.Files["log-outputs"], in.Settings.Get("log-outputs")
	switch {
	case log.Name != "" && log.OnHost == "" && log.Unchecked == "":
		in.addFlaw(PathNotMounted, mayPreventStart, nil, "%s, its %v, is outside the pod's volumes", log.Name, setting)
	case log.OnHost == "" && log.Refused != nil && !in.Prepared:
		in.addDeniedUntrustedPath(preventsStart, "write", setting, log.Path)
	case log.NoDirectory && !in.Prepared && in.Settings.Get("enable-log-rotation").Off():
		in.addFlaw(LoggingInvalid, preventsStart, singleStep("Create that directory and make etcd's user its owner."),
			"the directory of %s, its %v, is missing", log.Name, setting)
	case log.Refused != nil && !in.Prepared:
		in.addFlaw(FileAccessDenied, preventsStart, grantAccess(log.Path, "rwX"),
			"it is not permitted to write %s, its %v: %s", log.Name, setting, describeRefusal(log.Refused))
	}
}

// checkWALDir checks a separate --wal-dir, as used for a dedicated WAL disk. etcd creates the WAL in a
// sibling directory and then renames it.
func (in *inspection) checkWALDir() {
	switch dir, setting := in.Files["wal-dir"], in.Settings.Get("wal-dir"); {
	case dir.Name == "", dir.Unchecked != "":
	case dir.OnHost == "":
		in.addFlaw(PathNotMounted, mayPreventStart, nil, "%s, its %v, is outside the pod's volumes", dir.Name, setting).losesData = true
	case dir.Missing && dir.Refused != nil && !in.Prepared:
		in.addFlaw(FileAccessDenied, preventsStart, in.editSettingSteps(setting, "Mount its disk, or specify a directory whose parent belongs to etcd's user,"),
			"%s, its %v, is missing, and the member is not permitted to create it: %s", dir.OnHost, setting, describeRefusal(dir.Refused))
	case !in.Data.HasLog && in.Data.HasMember:
		in.addFlaw(DataDirUnusable, mayPreventStart, in.editSettingSteps(setting, "Mount its disk, move member/wal there, or correct the path"),
			"%s, its %v, contains no write-ahead log, although %s contains data", dir.OnHost, setting, in.Data.OnHost)
	}
}

// checkAllTLSFiles reports the problems with TLS files that apply regardless of the other settings.
func (in *inspection) checkAllTLSFiles() {
	for _, s := range listenerSides {
		in.checkTLSFiles(s)
	}
}

// checkTLSFiles checks the TLS files of the peer or client side, and returns false if etcd cannot use one of them.
func (in *inspection) checkTLSFiles(s listenerSide) (usable bool) {
	// etcd always loads the peer files, because it also uses them for outgoing connections.
	if s.prefix == "" && !in.Settings.ServesTLS(s.listen...) {
		return true
	}

	usable = true
	for _, name := range []string{"cert-file", "key-file", "client-cert-file", "client-key-file", "trusted-ca-file"} {
		usable = in.checkTLSFile(s, name) && usable
	}
	return usable
}

// checkTLSFlags records a flaw and returns false if a listen URL uses TLS but the certificate or key flag is not set.
func (in *inspection) checkTLSFlags(s listenerSide) bool {
	if !in.Settings.Get(s.prefix + "auto-tls").Off() {
		return true
	}

	missing := slices.DeleteFunc([]string{s.prefix + "cert-file", s.prefix + "key-file"}, func(flag string) bool {
		return !in.Settings.Get(flag).Value.Absent()
	})
	if len(missing) == 0 {
		return true
	}

	url := in.Settings.Get(lists.First(s.listen, func(flag string) bool { return in.Settings.ServesTLS(flag) }))
	flag := missing[0]
	name := url.Form.Write(flag, "")
	mend, ignored := in.editSettingSteps(url, "Set "+name+" for the URL"), ""
	if i := slices.IndexFunc(in.Settings.All, func(s host.Setting) bool { return s.Name == flag && s.Shape == host.Misplaced }); i >= 0 {
		written := in.Settings.All[i]
		mend, ignored = in.editSettingSteps(written, "Write "+written.Written+" as "+name+", and do the same for the other TLS keys,"),
			": etcd ignores "+written.String()
	}
	for _, other := range missing[1:] {
		mend[0].Text += " Set " + url.Form.Write(other, "") + " too."
	}

	in.addFlaw(CertificateFiles, preventsStart, mend, "%v uses https, but %s is not set%s", url, name, ignored)
	return false
}

func (in *inspection) checkTLSFile(s listenerSide, name string) (usable bool) {
	file, named := in.Files[s.prefix+name]
	setting := in.Settings.Get(s.prefix + name)
	if !named {
		return true
	}

	// etcd reads the CA file once, at start-up. It starts if the file contains no certificate, but not if the
	// file contains other PEM blocks.
	does, id := s.effect, CertificateFiles
	if name == "trusted-ca-file" {
		does = preventsStart
	}
	if !in.checkFile(id, does, setting, file) {
		return false
	}
	if name == "trusted-ca-file" && !file.Mode.IsDir() && !file.OtherBlocks {
		does, id = s.effect, CertificateUnusable
	}

	if file.Invalid != "" {
		with := ""
		if cert := in.Files[s.prefix+"cert-file"]; name == "key-file" {
			with = " with " + cert.Name
		}
		mend := append(singleStep("Put the right file at "+file.OnHost+"."), in.issueWithKubeadm(file)...)
		in.addFlaw(id, does, mend, "%s, its %v, cannot be used%s: %s", file.Name, setting, with, file.Invalid)
	}
	return file.Invalid == ""
}

// checkFile records any problem with accessing a file. It returns true only if etcd can read the file and we
// were able to check it.
func (in *inspection) checkFile(id ID, does effect, setting host.Setting, file host.File) bool {
	switch {
	case file.OnHost == "" && file.Refused != nil:
		in.addDeniedUntrustedPath(does, "read", setting, file.Path)
	case file.Unchecked != "", file.Name == "":
	case file.OnHost == "":
		in.addFlaw(PathNotMounted, does, nil, "%s, its %v, is outside the pod's volumes", file.Name, setting)
	case file.Missing && in.Prepared:
		in.addFlaw(id, mayPreventStart, in.editSettingSteps(setting, "Restore that file, or correct its path"), "%s, its %v, is missing", file.OnHost, setting)
	case file.Missing:
		mend := append(in.editSettingSteps(setting, "Restore that file, or correct its path"), in.issueWithKubeadm(file)...)
		in.addFlaw(id, does, mend, "%s, its %v, is missing", file.OnHost, setting)
	case file.Refused != nil:
		in.addFlaw(FileAccessDenied, does, grantAccess(file.Path, "r"),
			"it is not permitted to read %s, its %v: %s", file.OnHost, setting, describeRefusal(file.Refused))
	default:
		return true
	}
	return false
}

// addDeniedUntrustedPath records that etcd cannot access a path which a non-root user may control. It suggests no
// command, because granting access could expose an arbitrary file to that user.
func (in *inspection) addDeniedUntrustedPath(does effect, verb string, setting host.Setting, p host.Path) {
	mend := singleStep("Users other than root can control that path, so first check that it is meant for etcd. " +
		"If it is, change its owner to " + p.Refused.User.Name + ". Otherwise, correct the path.")
	in.addFlaw(FileAccessDenied, does, mend, "it is not permitted to %s %s, its %v: %s", verb, p.Name, setting, describeRefusal(p.Refused))
}

func describeRefusal(r *host.Refusal) string {
	return fmt.Sprintf("it runs as user %s, and %s belongs to %s with mode %04o", r.User.Name, r.Path, r.Owner, r.Mode.Perm())
}

// grantAccess returns the step that gives etcd's user the given permissions on a path. A path that does not contain
// "etcd" may be used by other programs, so its owner is not changed.
func grantAccess(p host.Path, permissions string) []display.Step {
	user, at := display.ShellQuote(p.Refused.User.Name), display.ShellQuote(p.Refused.Path)
	switch own := strings.Contains(p.Refused.Path, "etcd"); {
	case p.Missing && !p.Refused.Above:
		return singleStep("Put that file in a dedicated directory owned by etcd's user.")
	case p.Refused.Above && own:
		return singleStep("Allow etcd's user to traverse that directory:", "chgrp "+strconv.Itoa(p.Refused.User.Group)+" "+at, "chmod g+x "+at)
	case own:
		return singleStep("Make etcd's user the owner of that file:", "chown "+user+" "+at, "chmod u+"+permissions+" "+at)
	case p.Refused.Above:
		permissions = "x"
	}
	return singleStep("Use a dedicated directory for etcd. Alternatively, if it is safe for etcd's user to see the contents, grant access:",
		"setfacl -m u:"+user+":"+permissions+" "+at)
}

func (in *inspection) checkCertificate(s listenerSide, chain []*x509.Certificate) {
	file, leaf := in.Files[s.prefix+"cert-file"], chain[0]
	issue := in.issueWithKubeadm(file)
	mend := append(singleStep("Install a corrected certificate at "+file.OnHost+", with its key."), issue...)
	unusable := func(format string, args ...any) {
		in.addFlaw(CertificateUnusable, s.effect, mend, "%s, its %v, %s", file.OnHost, in.Settings.Get(s.prefix+"cert-file"), fmt.Sprintf(format, args...))
	}

	authority := in.Files[s.prefix+"trusted-ca-file"]
	eitherFile := singleStep("Either file could be the wrong one, so compare " + authority.OnHost + " with the other members' copies first. " +
		"If they match, install a certificate from that CA at " + file.OnHost + ", with its key.")
	eitherFile = append(eitherFile, issue...)
	if platform.Manages(in.Site) {
		mend = singleStep("Let "+in.Site.Title()+" issue a new certificate, instead of replacing the file by hand.", in.Site.Renew()...)
		eitherFile = append(singleStep("Compare "+authority.OnHost+" with the other members' copies, and continue only if they match."), mend...)
	}

	alsoForClient := in.Settings.Get(s.prefix + "client-cert-file").Value.Absent()
	switch peers := s.effect == breaksPeers; {
	case in.now.After(leaf.NotAfter):
		if renew := in.Site.Renew(); renew != nil {
			mend = singleStep("Renew the certificates on each host. Then restart the programs that use them as clients, such as the API server:", renew...)
		}
		unusable("expired on %s", leaf.NotAfter.UTC().Format(time.DateTime))
	case in.now.Before(leaf.NotBefore):
		unusable("is not valid before %s UTC; this host's clock may be wrong", leaf.NotBefore.UTC().Format(time.DateTime))
	case !host.AllowsUsage(leaf, x509.ExtKeyUsageServerAuth):
		unusable("is not a server certificate: it lacks the serverAuth usage")
	case peers && len(authority.Certificates) > 0 && alsoForClient && !host.AllowsUsage(leaf, x509.ExtKeyUsageClientAuth):
		unusable("lacks the clientAuth usage, without which the other members reject it")
	case peers && len(authority.Certificates) > 0 && !host.IsSignedBy(chain, authority.Certificates):
		mend = eitherFile
		unusable("is not signed by %s, its %v", authority.OnHost, in.Settings.Get("peer-trusted-ca-file"))
	case !peers && len(authority.Certificates) > 0 && authority.Name == in.Settings.Value("peer-trusted-ca-file") && !host.IsSignedBy(chain, authority.Certificates):
		in.addFlaw(CertificateUnusable, noOutage, eitherFile,
			"%s is not signed by %s, the CA for its clients and peers. Clients that trust only that CA will reject the certificate",
			file.OnHost, authority.OnHost)
	default:
		var uncovered []string
		for _, u := range in.Settings.URLs(s.advertised) {
			if u.TLS() && !u.Unix() && leaf.VerifyHostname(u.Host) != nil && !net.ParseIP(u.Host).IsUnspecified() {
				uncovered = append(uncovered, u.Host)
			}
		}
		if len(uncovered) > 0 {
			mend[0].Text += " If the address itself is wrong, correct the address instead."
			unusable("does not cover the address %s in %v", strings.Join(slices.Compact(uncovered), " or "), in.Settings.Get(s.advertised))
		}
	}
}
