package repo_test

// concurrencyVersion is that of go.etcd.io/etcd/client/v3.
const concurrencyVersion = "v3.7.5"

var concurrencyNames = []string{
	"Session", "NewSession", "Session.Client", "Session.Lease", "Session.Ctx", "Session.Done", "Session.Orphan",
	"Session.Close", "SessionOption", "WithTTL", "WithLease", "WithContext",

	"Election", "NewElection", "ResumeElection", "Election.Campaign", "Election.Proclaim", "Election.Resign",
	"Election.Leader", "Election.Observe", "Election.Key", "Election.Rev", "Election.Header",
	"ErrElectionNotLeader", "ErrElectionNoLeader",

	"Mutex", "NewMutex", "Mutex.Lock", "Mutex.TryLock", "Mutex.Unlock", "Mutex.IsOwner", "Mutex.Key", "Mutex.Header",
	"NewLocker", "ErrLocked", "ErrSessionExpired", "ErrLockReleased",

	"STM", "STM.Get", "STM.Put", "STM.Rev", "STM.Del", "NewSTM", "NewSTMRepeatable", "NewSTMSerializable",
	"NewSTMReadCommitted", "STMOption", "WithIsolation", "WithAbortContext", "WithPrefetch", "Isolation",
	"SerializableSnapshot", "Serializable", "RepeatableReads", "ReadCommitted",
}

// The versions of k8s.io/client-go and of sigs.k8s.io/controller-runtime.
const (
	clientGoVersion          = "v0.38.0"
	controllerRuntimeVersion = "v0.25.3"
)

var leaderElectionNames = []string{
	"LeaderElectionConfig", "NewLeaderElector", "LeaderElectionConfig.Lock", "LeaderElectionConfig.LeaseDuration",
	"LeaderElectionConfig.RenewDeadline", "LeaderElectionConfig.RetryPeriod", "LeaderElectionConfig.Callbacks",
	"LeaderElectionConfig.WatchDog", "LeaderElectionConfig.ReleaseOnCancel", "LeaderElectionConfig.Name",
	"LeaderElectionConfig.Coordinated", "LeaseCandidate", "LeaseCandidate.Run", "NewCandidate", "CacheSyncWaiter",
	"CacheSyncWaiter.WaitForCacheSync", "JitterFactor", "LeaderCallbacks", "LeaderCallbacks.OnStartedLeading",
	"LeaderCallbacks.OnStoppedLeading", "LeaderCallbacks.OnNewLeader", "LeaderElector", "LeaderElector.Run",
	"RunOrDie", "LeaderElector.GetLeader", "LeaderElector.IsLeader", "LeaderElector.Check", "HealthzAdaptor",
	"NewLeaderHealthzAdaptor", "HealthzAdaptor.Check", "HealthzAdaptor.Name", "HealthzAdaptor.SetLeaderElection",
	"MetricsProvider", "MetricsProvider.NewLeaderMetric", "SetProvider", "LeaderMetric", "LeaderMetric.On",
	"LeaderMetric.Off", "LeaderMetric.SlowpathExercised",
	"CandidateConfig", "CandidateConfig.BinaryVersion", "CandidateConfig.CandidateName",
	"CandidateConfig.CandidateNamespace", "CandidateConfig.Clientset", "CandidateConfig.EmulationVersion",
	"CandidateConfig.Logger", "CandidateConfig.Strategy", "CandidateConfig.TargetLease", "NewCandidateWithConfig",
	"LeaderElectionConfig.Recovery", "RecoveryConfig", "RecoveryConfig.RecoveryDeadline", "LeaderElector.RegisterPausable",
	"Pausable", "LeaderElector.WriteGate", "ErrWriteGateClosed",
}

var resourceLockNames = []string{
	"Interface", "Interface.Get", "Interface.Create", "Interface.Update", "Interface.Describe", "New",
	"NewWithLabels", "NewFromKubeconfig", "LeasesResourceLock", "LeaseLock", "LeaseLock.LeaseMeta",
	"LeaseLock.Client", "LeaseLock.LockConfig", "ResourceLockConfig", "LeaseLock.Labels",
	"ResourceLockConfig.Identity", "Interface.Identity", "EventRecorder", "EventRecorder.Eventf",
	"ResourceLockConfig.EventRecorder", "Interface.RecordEvent", "LeaderElectionRecord",
	"LeaderElectionRecord.HolderIdentity", "LeaderElectionRecord.LeaseDurationSeconds",
	"LeaderElectionRecord.AcquireTime", "LeaderElectionRecord.RenewTime",
	"LeaderElectionRecord.LeaderTransitions", "LeaderElectionRecord.PreferredHolder",
	"LeaderElectionRecord.Strategy", "LeaderElectionRecordAnnotationKey", "LeaseSpecToLeaderElectionRecord",
	"LeaderElectionRecordToLeaseSpec", "MultiLock", "MultiLock.Primary", "MultiLock.Secondary", "UnknownLeader",
	"ConcatRawRecord",
}

// Of so large a package these are what has to do with elections.
var controllerRuntimeNames = []string{
	"Options.LeaderElection", "Options.LeaderElectionID", "Options.LeaderElectionNamespace",
	"Options.LeaderElectionConfig", "Options.LeaderElectionResourceLock",
	"Options.LeaderElectionResourceLockInterface", "Options.LeaseDuration", "Options.RenewDeadline",
	"Options.RetryPeriod", "Options.LeaderElectionReleaseOnCancel", "Options.LeaderElectionLabels",
	"Options.GracefulShutdownTimeout", "Manager.Start", "Manager.Elected",
	"LeaderElectionRunnable.NeedLeaderElection", "controller.Options.NeedLeaderElection",
	"controller.Options.EnableWarmup",
}

// The versions of github.com/hashicorp/consul, and of its module api.
const (
	consulVersion    = "v1.21.0"
	consulAPIVersion = "v1.35.0"
)

var consulLockNames = []string{
	"PREFIX CMD", "-child-exit-code", "-monitor-retry", "-n", "-name", "-shell", "-pass-stdin", "-timeout",
	"-try", "-verbose", "CONSUL_LOCK_HELD",
}

// Of so large a package these are the names of lock.go, semaphore.go and session.go.
var consulAPINames = []string{
	"Client.LockKey", "Client.LockOpts", "Lock", "Lock.Lock", "Lock.Unlock", "Lock.Destroy", "LockOptions",
	"LockOptions.Key", "LockOptions.Value", "LockOptions.Session", "LockOptions.SessionOpts",
	"LockOptions.SessionName", "LockOptions.SessionTTL", "LockOptions.MonitorRetries",
	"LockOptions.MonitorRetryTime", "DefaultMonitorRetryTime", "LockOptions.LockTryOnce",
	"LockOptions.LockWaitTime", "DefaultLockWaitTime", "LockOptions.LockDelay", "DefaultLockRetryTime",
	"LockOptions.Namespace", "DefaultLockSessionName", "DefaultLockSessionTTL", "LockFlagValue",
	"ErrLockConflict", "ErrLockHeld", "ErrLockNotHeld", "ErrLockInUse", "Session", "Client.Session",
	"Session.Create", "Session.CreateNoChecks", "Session.Renew", "Session.RenewPeriodic", "Session.Destroy",
	"Session.Info", "Session.Node", "Session.List", "ErrSessionExpired", "SessionEntry", "SessionEntry.Name",
	"SessionEntry.TTL", "SessionEntry.ID", "SessionEntry.LockDelay", "SessionEntry.Behavior",
	"SessionBehaviorRelease", "SessionBehaviorDelete", "SessionEntry.Checks", "SessionEntry.NodeChecks",
	"SessionEntry.ServiceChecks", "ServiceCheck", "ServiceCheck.ID", "ServiceCheck.Namespace",
	"SessionEntry.Node", "SessionEntry.Namespace", "SessionEntry.CreateIndex", "Semaphore",
	"Client.SemaphorePrefix", "Client.SemaphoreOpts", "Semaphore.Acquire", "Semaphore.Release",
	"Semaphore.Destroy", "SemaphoreOptions", "SemaphoreOptions.Prefix", "SemaphoreOptions.Limit",
	"SemaphoreOptions.Value", "SemaphoreOptions.Session", "SemaphoreOptions.SessionName",
	"SemaphoreOptions.SessionTTL", "SemaphoreOptions.MonitorRetries", "SemaphoreOptions.MonitorRetryTime",
	"SemaphoreOptions.SemaphoreWaitTime", "SemaphoreOptions.SemaphoreTryOnce", "SemaphoreOptions.Namespace",
	"DefaultSemaphoreSessionName", "DefaultSemaphoreSessionTTL", "DefaultSemaphoreWaitTime",
	"DefaultSemaphoreKey", "SemaphoreFlagValue", "ErrSemaphoreHeld", "ErrSemaphoreNotHeld", "ErrSemaphoreInUse",
	"ErrSemaphoreConflict",
}

// doozerVersion is the commit of caoimhechaos/go-doozer-masterelection.
const doozerVersion = "02eb2cf"

var doozerNames = []string{
	"MasterElectionClient", "NewMasterElectionClient", "MasterElectionClient.ForceMasterElection",
	"MasterElectionClient.GetCurrentMaster", "MasterElectionClient.ReadCurrentMaster",
	"MasterElectionClient.SyncWait", "MasterElectionEventReceiver", "MasterElectionEventReceiver.BecomeMaster",
	"MasterElectionEventReceiver.BecomeSlave", "MasterElectionEventReceiver.ElectionError",
	"MasterElectionEventReceiver.ElectionFatal",
}

// electRunNames are what its commands elect-run-command and testclient take.
var electRunNames = []string{
	"-name", "-participate", "-force-election", "-address", "-master-cmd", "-slave-cmd", "-error-cmd",
	"-doozer-uri", "-doozer-boot-uri", "-wait", "DOOZER_URI", "DOOZER_BOOT_URI", "MASTER",
}

// flockVersion is the commit of util-linux; the manual page of a release may lack the last
// options.
const flockVersion = "04649d5"

var flockNames = []string{
	"FILE CMD", "FILE -c CMD", "FD", "-s", "--shared", "-x", "-e", "--exclusive", "-u", "--unlock", "-n", "--nb", "--nonblock",
	"--nonblocking", "-w", "--wait", "--timeout", "-E", "--conflict-exit-code", "-o", "--close", "-F", "--no-fork",
	"--fcntl", "--start", "--length", "--verbose", "-h", "--help", "-V", "--version",
}

// etcdctlNames are of "etcdctl lock" and "etcdctl elect", as of concurrencyVersion, and
// without etcdctl's options of how to reach the servers.
var etcdctlNames = []string{
	"lock NAME CMD", "lock NAME", "--ttl", "ETCD_LOCK_KEY", "ETCD_LOCK_REV",
	"elect NAME PROPOSAL", "elect -l NAME", "--listen",
}

// horaeMetaVersion is the commit of apache/incubator-horaedb-meta: its member package
// was never in a release of its own.
const horaeMetaVersion = "3c6b5ab"

var horaeMetaNames = []string{
	"ErrResetLeader", "ErrGetLeader", "ErrTxnPutLeader", "ErrMultipleLeader", "ErrInvalidLeaderValue",
	"ErrMarshalMember", "ErrGrantLease", "ErrRevokeLease", "ErrCloseLease", "GetLeaderAddrResp",
	"GetLeaderAddrResp.LeaderEndpoint", "GetLeaderAddrResp.IsLocal", "LeaderWatcher", "NewLeaderWatcher",
	"LeaderWatcher.Watch", "LeadershipChecker", "LeadershipChecker.ShouldCampaign",
	"LeadershipChecker.IsValidLeader", "LeadershipEventCallbacks", "LeadershipEventCallbacks.AfterElected",
	"LeadershipEventCallbacks.BeforeTransfer", "Member", "Member.ID", "Member.Name", "Member.Endpoint",
	"Member.CampaignAndKeepLeader", "Member.GetLeaderAddr", "Member.Marshal", "Member.ResetLeader",
	"Member.WaitForLeaderChange", "WatchContext", "WatchContext.ShouldStop", "WatchContext.EtcdLeaderID",
}

// pdVersion is the line of tikv/pd whose pkg/election has these names.
const pdVersion = "release-8.5"

var pdNames = []string{
	"GetLeader", "Leadership", "NewLeadership", "Leadership.AddCampaignTimes", "Leadership.Campaign",
	"Leadership.Check", "Leadership.DeleteLeaderKey", "Leadership.GetCampaignTimesNum", "Leadership.GetClient",
	"Leadership.GetLeaderKey", "Leadership.GetLease", "Leadership.IsPrimary", "Leadership.Keep",
	"Leadership.LeaderTxn", "Leadership.Reset", "Leadership.ResetCampaignTimes", "Leadership.SetLease",
	"Leadership.SetPrimaryWatch", "Leadership.Watch", "Lease", "Lease.Purpose", "Lease.ID", "NewLease",
	"Lease.Close", "Lease.Grant", "Lease.IsExpired", "Lease.KeepAlive",
}

// gigoVersion is the commit of Gage-Technologies/gigo-lib whose cluster package
// docs/coming-from/gigo-lib.md has tables of: the only one that it has. The Examples of that
// page are in package cluster.
const gigoVersion = "560f09a"

var gigoNames = []string{
	"Node", "Node.Start", "Node.Stop", "Node.Close", "Node.Put", "Node.Get", "Node.GetAsNode", "Node.GetCluster",
	"Node.Delete", "Node.WatchKeyCluster", "Node.GetNodes", "Node.GetLeader", "Node.GetSelfMetadata",
	"Node.GetNodeMetadata",

	// The methods that implement Node are left out.
	"ClusterNode", "NewClusterNode", "ClusterNode.ID", "ClusterNode.Address", "ClusterNode.Role", "ClusterNode.Ttl",
	"ClusterNode.ClusterName", "ClusterNode.StartTime",

	"ClusterNodeOptions", "ClusterNodeOptions.Ctx", "ClusterNodeOptions.ID", "ClusterNodeOptions.Address",
	"ClusterNodeOptions.Ttl", "ClusterNodeOptions.ClusterName", "ClusterNodeOptions.EtcdConfig",
	"ClusterNodeOptions.LeaderRoutine", "ClusterNodeOptions.FollowerRoutine", "ClusterNodeOptions.RoutineTick",
	"ClusterNodeOptions.Logger",

	"StandaloneNode", "NewStandaloneNode", "StandaloneNode.ID", "StandaloneNode.Address", "StandaloneNode.StartTime",
	"StandaloneNode.Role",

	"NodeMetadata", "NodeMetadata.ID", "NodeMetadata.Address", "NodeMetadata.Start", "NodeMetadata.Role",
	"NodeMetadata.Marshal", "UnmarshalNodeMetadata",
	"NodeRole", "NodeRoleUnknown", "NodeRoleLeader", "NodeRoleFollower", "NodeRole.String",
	"KV", "KV.Key", "KV.Value",
	"StateChangeEvent", "StateChangeEvent.Type", "StateChangeEvent.NodeID", "StateChangeEvent.Key",
	"StateChangeEvent.Value", "StateChangeEvent.OldKey", "StateChangeEvent.OldValue",
	"EventType", "EventTypeAdded", "EventTypeModified", "EventTypeDeleted", "EventType.String",
	"LeaderRoutine", "FollowerRoutine",
	"ElectionPrefix", "StateDataPrefix", "NodesPrefix", "ErrClusterTickDisagreement", "ErrNoLease",
}

// raftVersion is that of github.com/hashicorp/raft. The Examples for those who embed it are
// in package raftlead, and so are the tests of what the page says of it.
const raftVersion = "v1.7.3"

// Of so large a package these are what tells who leads, and what depends on it.
var raftNames = []string{
	"Raft.LeaderCh", "Config.NotifyCh", "Config.LeaderLeaseTimeout",

	"Raft.RegisterObserver", "Raft.DeregisterObserver", "NewObserver", "Observer", "FilterFn",
	"Observer.GetNumObserved", "Observer.GetNumDropped", "Observation", "LeaderObservation", "RaftState",
	"RequestVoteRequest", "PeerObservation", "FailedHeartbeatObservation", "ResumedHeartbeatObservation",

	"Raft.State", "Raft.Leader", "Raft.LeaderWithID", "Raft.CurrentTerm", "Raft.VerifyLeader", "Raft.LastContact",

	"Raft.Barrier", "Raft.Apply", "Raft.LeadershipTransfer", "Raft.LeadershipTransferToServer", "Raft.Shutdown",
	"ErrNotLeader", "ErrLeadershipLost", "ErrLeadershipTransferInProgress",
}

// raftTestVersion is the commit of CanonicalLtd/raft-test whose internal/election
// docs/coming-from/hashicorp-raft.md has a table of. The Examples of that page are in package
// raftleadtest.
const raftTestVersion = "ecdf110"

var raftTestNames = []string{
	"Tracker", "NewTracker", "Tracker.Track", "Tracker.Expect", "Tracker.Ignore", "Tracker.Close",
	"Future", "Future.Done",
	"Leadership", "Leadership.Lost",
}
