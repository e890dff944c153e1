// Argo CD's application controller, ApplicationSet controller and repository server, unmodified, in one
// process for the lab.
//
// Argo CD's own commands need Redis, and its controller always serves metrics on every address.
// This program starts the same components with in-memory caches and on loopback only. It runs in
// the cluster that $KUBECONFIG names, and reads Applications from the namespace "argocd".
// $ARGOCD_RECONCILIATION_TIMEOUT is the reconcile period, as in Argo CD's own command.
package main

import (
	"context"
	"log"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"

	setcontrollers "github.com/argoproj/argo-cd/v3/applicationset/controllers"
	"github.com/argoproj/argo-cd/v3/applicationset/generators"
	setmetrics "github.com/argoproj/argo-cd/v3/applicationset/metrics"
	setutils "github.com/argoproj/argo-cd/v3/applicationset/utils"
	commitclient "github.com/argoproj/argo-cd/v3/commitserver/apiclient"
	"github.com/argoproj/argo-cd/v3/common"
	"github.com/argoproj/argo-cd/v3/controller"
	"github.com/argoproj/argo-cd/v3/controller/sharding"
	"github.com/argoproj/argo-cd/v3/pkg/apis/application/v1alpha1"
	applications "github.com/argoproj/argo-cd/v3/pkg/client/clientset/versioned"
	"github.com/argoproj/argo-cd/v3/pkg/ratelimiter"
	"github.com/argoproj/argo-cd/v3/reposerver"
	repoclient "github.com/argoproj/argo-cd/v3/reposerver/apiclient"
	repocache "github.com/argoproj/argo-cd/v3/reposerver/cache"
	repometrics "github.com/argoproj/argo-cd/v3/reposerver/metrics"
	"github.com/argoproj/argo-cd/v3/reposerver/repository"
	"github.com/argoproj/argo-cd/v3/util/argo/normalizers"
	"github.com/argoproj/argo-cd/v3/util/cache"
	"github.com/argoproj/argo-cd/v3/util/cache/appstate"
	"github.com/argoproj/argo-cd/v3/util/db"
	"github.com/argoproj/argo-cd/v3/util/env"
	"github.com/argoproj/argo-cd/v3/util/git"
	"github.com/argoproj/argo-cd/v3/util/kube"
	argolog "github.com/argoproj/argo-cd/v3/util/log"
	"github.com/argoproj/argo-cd/v3/util/settings"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	ctrl "sigs.k8s.io/controller-runtime"
	ctrlcache "sigs.k8s.io/controller-runtime/pkg/cache"
	ctrlmetrics "sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

const (
	namespace     = "argocd"
	anyLocalPort  = "127.0.0.1:0"
	selfHealDelay = time.Second
	workers       = 2
)

var resyncPeriod = env.ParseDurationFromEnv("ARGOCD_RECONCILIATION_TIMEOUT", 30*time.Second, time.Second, time.Hour)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func memoryCache() *cache.Cache {
	return cache.NewCache(cache.NewInMemoryCache(time.Hour))
}

// startRepositoryServer returns the address that the server listens on.
func startRepositoryServer() string {
	server := must(reposerver.NewServer(
		repometrics.NewMetricsServer(),
		repocache.NewCache(memoryCache(), time.Hour, resyncPeriod, 10*time.Second),
		nil, // no TLS
		repository.RepoServerInitConstants{MaxCombinedDirectoryManifestsSize: resource.MustParse("10M")},
		git.NoopCredsStore{},
	))
	listener := must(net.Listen("tcp", anyLocalPort))
	go func() { log.Fatal(server.CreateGRPC().Serve(listener)) }()
	return listener.Addr().String()
}

func newController(ctx context.Context, config *rest.Config, repositoryServer string) *controller.ApplicationController {
	cluster := must(kubernetes.NewForConfig(config))
	manager := settings.NewSettingsManager(ctx, cluster, namespace)
	return must(controller.NewApplicationController(
		namespace,
		manager,
		cluster,
		must(applications.NewForConfig(config)),
		repoclient.NewRepoServerClientset(repositoryServer, 60, repoclient.TLSConfiguration{DisableTLS: true}),
		commitclient.NewCommitServerClientset(anyLocalPort), // only the hydrator uses it
		appstate.NewCache(memoryCache(), time.Hour),
		kube.NewKubectl(),
		resyncPeriod, 0, 0, // no hard resync, no jitter
		selfHealDelay, nil, 0, // no back-off between self-heals
		0,                   // no sync timeout
		time.Minute,         // grace period for repository errors
		0, 0, nil, nil, nil, // metrics: port, expiry, labels, conditions, cluster labels
		workers,
		false, // resource health is not stored in the Application
		must(sharding.GetClusterSharding(cluster, manager, common.DefaultShardingAlgorithm, false)),
		nil, // no other namespaces
		ratelimiter.GetDefaultAppRateLimiterConfig(),
		false, false, // no server-side diff, no dynamic sharding
		normalizers.IgnoreNormalizerOpts{},
		nil,   // no Kubernetes events
		false, // no hydrator
	))
}

// runSetController runs the ApplicationSet controller with its default policy, and with the generators
// "list" and "clusters".
func runSetController(ctx context.Context, config *rest.Config) {
	ctrl.SetLogger(argolog.NewLogrusLogger(argolog.NewWithCurrentConfig()))
	cluster := must(kubernetes.NewForConfig(config))
	manager := must(ctrl.NewManager(config, ctrl.Options{
		Metrics: ctrlmetrics.Options{BindAddress: "0"},
		Cache:   ctrlcache.Options{DefaultNamespaces: map[string]ctrlcache.Config{namespace: {}}},
	}))
	reconciler := setcontrollers.ApplicationSetReconciler{
		Generators: map[string]generators.Generator{
			"List":     generators.NewListGenerator(),
			"Clusters": generators.NewClusterGenerator(ctx, manager.GetClient(), cluster, namespace),
		},
		Client:                   manager.GetClient(),
		Scheme:                   manager.GetScheme(),
		Recorder:                 manager.GetEventRecorderFor("applicationset-controller"),
		Renderer:                 &setutils.Render{},
		Policy:                   v1alpha1.ApplicationsSyncPolicySync,
		EnablePolicyOverride:     true,
		KubeClientset:            cluster,
		ArgoDB:                   db.NewDB(namespace, settings.NewSettingsManager(ctx, cluster, namespace), cluster),
		ArgoCDNamespace:          namespace,
		ApplicationSetNamespaces: []string{namespace},
		Metrics:                  setmetrics.NewFakeAppsetMetrics(),
	}
	check(reconciler.SetupWithManager(manager, false, workers)) // no progressive syncs
	check(manager.Start(ctx))
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	// Without this variable, Argo CD looks for a pod's service account instead of $KUBECONFIG.
	check(os.Setenv("ARGOCD_FAKE_IN_CLUSTER", "true"))
	check(v1alpha1.AddToScheme(scheme.Scheme))
	config := must(clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG")))
	config.QPS, config.Burst = 50, 100
	applicationController := newController(ctx, config, startRepositoryServer())
	applicationController.GetMetricsServer().Addr = anyLocalPort
	go applicationController.Run(ctx, workers, workers)
	runSetController(ctx, config)
}
