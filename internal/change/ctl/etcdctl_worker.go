package ctl

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
	_ "unsafe" // for go:linkname

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
)

// etcdctlRoot is etcdctl's tree of commands. It is not exported, and a tree of our own would have to declare
// etcdctl's global flags again.
//
//go:linkname etcdctlRoot go.etcd.io/etcd/etcdctl/v3/ctlv3.rootCmd
var etcdctlRoot *cobra.Command

// grpcDialOptions apply to every client of this process. etcdctl has no way to pass it a client or an option.
//
//go:linkname grpcDialOptions google.golang.org/grpc.globalDialOptions
var grpcDialOptions []grpc.DialOption

// serveBatch is the worker's main loop. run runs one command line, and exits if it fails.
func serveBatch(mark string, run func(args []string)) error {
	commands := bufio.NewReader(os.Stdin)
	var err error
	if os.Stdin, err = os.Open(os.DevNull); err != nil { // A put without a value must not read the next command.
		return err
	}
	grpcDialOptions = append(grpcDialOptions, grpc.WithChainUnaryInterceptor(reuseConnection()))

	for {
		line, err := commands.ReadString('\n')
		if err != nil {
			return nil // The batch has ended. A command that was cut off does not run.
		}
		if line, err = strconv.Unquote(strings.TrimSuffix(line, "\n")); err != nil {
			return err
		}

		run(strings.Split(line, "\x00"))
		fmt.Fprint(os.Stdout, mark)
		fmt.Fprint(os.Stderr, mark)
		resetFlags(etcdctlRoot)
	}
}

// resetFlags gives every flag of cmd and its subcommands its default again.
func resetFlags(cmd *cobra.Command) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if list, isList := f.Value.(pflag.SliceValue); isList {
			_ = list.Replace(nil) // The only list is --endpoints, which every line gets from the settings.
		} else {
			_ = f.Value.Set(f.DefValue) // A flag accepts its own default.
		}
		f.Changed = false
	})
	for _, sub := range cmd.Commands() {
		resetFlags(sub)
	}
}

// reuseConnection sends a command's requests over an earlier command's connection, which saves a TLS handshake with
// each member. The command's own client never connects, because gRPC waits for the first request.
func reuseConnection() grpc.UnaryClientInterceptor {
	const maxAge = time.Second // A connection that has waited for a slow line may have died unnoticed.
	var shared *grpc.ClientConn
	var opened time.Time

	return func(ctx context.Context, method string, req, reply any, own *grpc.ClientConn, invoke grpc.UnaryInvoker, o ...grpc.CallOption) error {
		logsIn := method == "/etcdserverpb.Auth/Authenticate" // Only the client's own connection sends the new token.
		if logsIn || time.Since(opened) > maxAge {
			shared, opened = own, time.Now()
		}
		if err := invoke(ctx, method, req, reply, shared, o...); err != nil {
			return err
		}

		// gRPC sends the first request before it logs that the connection is ready, and the next command of etcdctl
		// replaces that logger without a lock.
		shared.WaitForStateChange(ctx, connectivity.Connecting)
		return nil
	}
}
