package config

// Operations holds separate etcd credentials for modifying a cluster. The credentials for
// monitoring therefore need no write permissions.
type Operations struct {
	Enabled      bool   // if false, requests that modify the cluster are rejected
	CertFile     string `key:"cert_file,file"`
	KeyFile      string `key:"key_file,file"`
	Username     string `key:"username"`
	PasswordFile string `key:"password_file,file"`
}

// ForOperations returns a copy of the cluster that uses the operations credentials. It returns false if
// operations are disabled.
func (c Cluster) ForOperations() (Cluster, bool) {
	o := c.Operations
	if !o.Enabled {
		return Cluster{}, false
	}

	// etcd may demand a certificate from every client. With a password, it does not decide who the client is, so
	// the monitor's own will do.
	if passwordOnly := o.Username != "" && o.CertFile == ""; !passwordOnly {
		c.TLS.CertFile, c.TLS.KeyFile = o.CertFile, o.KeyFile
	}
	c.Auth = Auth{Username: o.Username, PasswordFile: o.PasswordFile}
	return c, true
}

// operations decodes the operations credentials at path.
func (d *document) operations(path string) Operations {
	o := decode[Operations](d, path)
	o.Enabled = d.boolOrDefault(path+".enabled", o != Operations{})
	return o
}

// checkOperationsFiles checks the credentials at path and their files.
func (d *document) checkOperationsFiles(path string) {
	for _, pair := range [][2]string{{"cert_file", "key_file"}, {"key_file", "cert_file"}, {"username", "password_file"}, {"password_file", "username"}} {
		if d.hasValue(path+"."+pair[0]) && !d.hasValue(path+"."+pair[1]) {
			d.fail(d.settings[path+"."+pair[0]].origin, path+"."+pair[0], "needs %s", pair[1])
			return
		}
	}
	d.checkKeyPair(path+".cert_file", path+".key_file")
	d.checkNotBlank(path + ".password_file")
}
